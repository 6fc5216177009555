/**
 * Load that varies in time. A curve gives the share of the peak rate at each position of a run, from
 * 0 at its start to 1 at its end, so one curve fits a run of any length and any rate.
 *
 *     flat
 *     day(ratio=8, days=1)               a cosine from night to night; 1:8 is Dynamo's section 6.2
 *     step(ratio=8, at=0.5)              low, then at the peak
 *     spike(ratio=8, at=0.5, width=0.1)  low, at the peak from `at` for `width`, then low again
 *     0:10,30:80,60:10                   points `time:load` in any units, joined by straight lines
 *     10,80,10                           the same, evenly spaced
 */

export const CURVE_FORMAT =
  "flat, day(ratio, days), step(ratio, at), spike(ratio, at, width), or points time:load such as 0:10,30:80,60:10";
/** Matches a file extension, which shows that a text is a file's name and not a curve. */
export const CURVE_FILE = /\.[a-z]{2,}$/i;
export const CURVE_POINTS_MAX = 5_000;

/** A point of a load curve. Two points with the same time make the load jump. */
type CurvePoint = readonly [time: number, load: number];

export class LoadCurve {
  /** The mean rate as a share of the peak rate. */
  readonly meanShare: number;
  private readonly positions: readonly number[];
  private readonly shares: readonly number[];
  /** For each point, the area under the curve from the start to that point. */
  private readonly areas: number[] = [0];

  /**
   * Builds a curve from its points. Throws {@link RangeError} if they do not make a valid curve.
   */
  constructor(points: readonly CurvePoint[]) {
    requirePoints(points);
    const times = points.map(([time]) => time);
    const first = Math.min(...times);
    const last = Math.max(...times);
    const peak = Math.max(...points.map(([, load]) => load));
    this.positions = times.map((time) => (time - first) / (last - first));
    this.shares = points.map(([, load]) => load / peak);
    for (let i = 0; i < points.length - 1; i++) {
      const { area, width, share, slope } = this.segment(i);
      this.areas.push(area + width * (share + slope * width / 2));
    }
    this.meanShare = this.areas.at(-1) as number;
    if (!(this.meanShare > 0)) throw new RangeError("a curve needs a load above 0 for some time");
  }

  /**
   * Returns the load at this position as a share of the peak rate. A position outside the run is
   * treated as its start or end.
   */
  shareAt(position: number): number {
    const at = Math.min(1, Math.max(0, position));
    const { from, share, slope } = this.segment(segmentOf(this.positions, at));
    return Math.max(0, share + slope * (at - from));
  }

  /** Returns the area under the curve from 0 to `position`. The curve repeats after position 1. */
  areaTo(position: number): number {
    const at = position % 1;
    const { from, area, share, slope } = this.segment(segmentOf(this.positions, at));
    const within = (at - from) * (share + slope * (at - from) / 2);
    return Math.floor(position) * this.meanShare + area + within;
  }

  /**
   * Returns the position at which the area under the curve reaches `total`: the inverse of {@link
   * areaTo}. It turns evenly spaced arrivals into arrivals that follow the curve.
   */
  positionOf(total: number): number {
    const rest = total % this.meanShare;
    const { from, area, share, slope } = this.segment(segmentOf(this.areas, rest));
    const left = rest - area;
    // This form of the quadratic formula also holds for a slope of 0.
    const root = share + Math.sqrt(Math.max(0, share * share + 2 * slope * left));
    return Math.round((total - rest) / this.meanShare) + from + (left === 0 ? 0 : 2 * left / root);
  }

  private segment(i: number) {
    const from = this.positions[i] as number;
    const share = this.shares[i] as number;
    const width = (this.positions[i + 1] as number) - from;
    const slope = width === 0 ? 0 : ((this.shares[i + 1] as number) - share) / width;
    return { from, width, share, slope, area: this.areas[i] as number };
  }
}

/** Returns the index of the last segment that starts at or before `value`. */
function segmentOf(starts: readonly number[], value: number): number {
  let low = 0;
  let high = starts.length - 2;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((starts[middle] as number) <= value) low = middle;
    else high = middle - 1;
  }
  return low;
}

function requirePoints(points: readonly CurvePoint[]): void {
  if (points.length < 2 || points.length > CURVE_POINTS_MAX) {
    throw new RangeError(`a curve needs 2 to ${CURVE_POINTS_MAX} points: it has ${points.length}`);
  }
  let before = -Infinity;
  for (const [i, [time, load]] of points.entries()) {
    if (load < 0) {
      throw new RangeError(`the load of point ${i + 1} must be 0 or more: it is ${load}`);
    }
    if (time < before) {
      throw new RangeError(`the time of point ${i + 1} must be at least ${before}: it is ${time}`);
    }
    before = time;
  }
  if (before === points[0]?.[0]) throw new RangeError("a curve needs two different times");
}

type Argument = readonly [name: string, usual: number, least: number, most: number];
interface Shape {
  readonly takes: readonly Argument[];
  readonly points: (...values: number[]) => CurvePoint[];
}

const RATIO: Argument = ["ratio", 8, 1, 1_000_000];
const AT: Argument = ["at", 0.5, 0, 0.999];
const POINTS_PER_DAY = 48;

const SHAPES = new Map<string, Shape>([
  ["flat", { takes: [], points: () => [[0, 1], [1, 1]] }],
  ["day", {
    takes: [RATIO, ["days", 1, 1, 100]],
    points: (ratio, days) =>
      Array.from({ length: Math.round(days * POINTS_PER_DAY) + 1 }, (_, i) => {
        const height = (1 - Math.cos(2 * Math.PI * i / POINTS_PER_DAY)) / 2;
        return [i, 1 + (ratio - 1) * height];
      }),
  }],
  ["step", {
    takes: [RATIO, AT],
    points: (ratio, at) => [[0, 1], [at, 1], [at, ratio], [1, ratio]],
  }],
  ["spike", {
    takes: [RATIO, AT, ["width", 0.1, 0.001, 1]],
    points: (ratio, at, width) => {
      const end = at + width;
      if (end > 1) throw new RangeError(`at + width must be at most 1: it is ${at} + ${width}`);
      return [[0, 1], [at, 1], [at, ratio], [end, ratio], [end, 1], [1, 1]];
    },
  }],
]);

/**
 * Parses a load curve in one of the forms of {@link CURVE_FORMAT}. Throws a {@link RangeError} that
 * says what is wrong.
 */
export function parseCurve(text: string): LoadCurve {
  if (CURVE_FILE.test(text)) {
    throw new RangeError(`a file cannot be read here: give the points of '${text}' as time:load,…`);
  }
  if (/^\s*[-+.\d].*[,:]/s.test(text)) return new LoadCurve(pointsOf(text));
  const [, name = "", list = ""] = /^(\w+)\s*(?:\((.*)\))?$/.exec(text.trim()) ?? [];
  const shape = SHAPES.get(name);
  if (shape === undefined) throw new RangeError(`a curve is ${CURVE_FORMAT}: it is '${text}'`);
  return new LoadCurve(shape.points(...argumentsOf(name, shape.takes, list)));
}

/**
 * Parses a shape's arguments, which are given in order, or by name as in `spike(width=0.2)`.
 * Missing arguments get their defaults.
 */
function argumentsOf(shape: string, takes: readonly Argument[], list: string): number[] {
  const names = takes.map(([name]) => name);
  const given = new Map<string, string>();
  for (const [i, item] of (list.trim() === "" ? [] : list.split(",")).entries()) {
    const [, name = names[i] ?? "", value = ""] = /^\s*(?:(\w+)\s*=)?(.*)$/.exec(item) ?? [];
    if (!names.includes(name) || given.has(name)) {
      const allowed = names.length === 0 ? "no arguments" : `${names.join(", ")}, each once`;
      throw new RangeError(`${shape} takes ${allowed}: found '${item.trim()}'`);
    }
    given.set(name, value.trim());
  }
  return takes.map(([name, usual, min, max]) => {
    const value = numberOf(given.get(name) ?? `${usual}`);
    if (value >= min && value <= max) return value;
    throw new RangeError(
      `${name} of ${shape} must be a number from ${min} to ${max}: it is '${given.get(name)}'`,
    );
  });
}

function pointsOf(text: string): CurvePoint[] {
  const isTimed = text.includes(":");
  return text.split(",").map((item, i) => {
    const numbers = item.split(":").map(numberOf);
    const [time = NaN, load = NaN, ...more] = isTimed ? numbers : [i, ...numbers];
    if (Number.isFinite(time) && Number.isFinite(load) && more.length === 0) return [time, load];
    const form = isTimed ? "two numbers, time:load" : "a number";
    throw new RangeError(`point ${i + 1} must be ${form}: it is '${item.trim()}'`);
  });
}

function numberOf(text: string): number {
  return text.trim() === "" ? NaN : Number(text);
}
