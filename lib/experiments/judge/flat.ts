/**
 * Explains flat curves: makes a hint for each varied setting that has no significant effect on any
 * figure shown, with the likely cause.
 */
import type { Judged, Row } from "../experiment.ts";
import { type Figure, FIGURES } from "../figures/figures.ts";
import { RUNS_MAX } from "../questions/definition.ts";
import { comparerOf } from "../questions/paired.ts";
import { tabledFigures, tabledRows } from "../questions/summary.ts";
import { plainPath, type Varied } from "../questions/varied.ts";
import { formatCount } from "../../text/format.ts";
import { STATED_RUNS } from "../questions/from_scenario.ts";
import {
  bandwidthHint,
  capacityHint,
  fixedRateHint,
  type Hint,
  type ParsedQuestion,
  VALUES_PER_SECOND,
} from "./hints.ts";
import { idleHint } from "./limits.ts";

/** A difference below this percentage counts as flat, however sure it is. */
const EFFECT_MIN = 2;
/** A confidence interval wider than this share of its value could hide a large effect. */
const WIDTH_MAX = 0.25;

const NEEDS_CAPACITY = /^(nodes|workload\.(rate|clients|think|keys|pattern|skew|hot|acts|ycsb))/;
const NEEDS_FAULT =
  /^workload\.failover|^config\.(sloppy|p[rw]$|timeout|patience|hint|handoff|antiEnt|gossip|phi|transfer)/;

/** Two rows that differ only in one varied field, and the figure in which they are compared. */
type Pair = readonly [figure: Figure, a: Row, b: Row];

/**
 * Returns the hints on varied settings without a clear effect on any figure in the tables of a
 * finished run. The hints name fields by their paths.
 */
export function flatHints(parsed: ParsedQuestion, result: Judged): Hint[] {
  const { varied, plots, runs } = parsed.definition;
  const rows = tabledRows(plots, result);
  const figures = tabledFigures(plots, rows);
  const names = figures.map((name) => FIGURES[name].title.toLowerCase()).join(" or ");
  const when = plots.some(({ table }) => table === "time") ? " over the whole run" : "";
  const differ = comparerOf(parsed.definition, result.series);
  const { limits = [] } = result.series;
  // More runs cannot move a throughput that the offered rate has set.
  const isPaced = limits.every(({ limitedBy }) => limitedBy === "rate");
  const mayHideEffect = ([figure]: Pair): boolean =>
    parsed.asks(figure) && !(isPaced && figure === "throughput");
  const hints = varied.flatMap((field): Hint[] => {
    const pairs = figures.flatMap((figure) => pairsOf(rows, figure, field, varied));
    const unequal = pairs.filter(([figure, a, b]) => a[figure] !== b[figure]);
    const large = unequal.filter(isLarge);
    if (runs === 1 && large.length > 0) return [ONE_RUN];
    if (pairs.length === 0 || large.some((pair) => differ(...pair))) return [];
    const path = plainPath(field.path);
    const extent = unequal.length === 0 ? "at all" : `by as much as ${EFFECT_MIN}%`;
    const effect = large.length > 0 ? "beyond chance" : extent;
    const text = `Varying \`${path}\` moves no figure here ${effect}${when} (${names}).`;
    const cause = causeOf(parsed, path, limits) ?? noiseHint(large.filter(mayHideEffect), runs);
    return [cause === null ? { text, isNote: true } : { ...cause, text: `${text} ${cause.text}` }];
  });
  return [...new Set(hints)];
}

/** A percentage is measured against its nearer end, because 99% served is far from 99.9%. */
function isLarge([figure, a, b]: Pair): boolean {
  const [x, y] = [Number(a[figure] ?? NaN), Number(b[figure] ?? NaN)];
  const toEnd = FIGURES[figure].total === null ? Infinity : 100 - Math.min(x, y);
  return !(100 * Math.abs(x - y) < EFFECT_MIN * Math.min(Math.max(x, y), toEnd));
}

export const ONE_RUN: Hint = {
  text: "Each point has one run and no interval, so a difference may be chance.",
  remedy: { label: `Make ${STATED_RUNS} runs`, set: { runs: [STATED_RUNS] } },
  isNote: true,
};

/**
 * Returns each pair of rows that differ only in `field`. Curves with no value at all are skipped.
 */
function pairsOf(
  rows: readonly Row[],
  figure: Figure,
  field: Varied,
  varied: readonly Varied[],
): Pair[] {
  const others = varied.filter((each) => each !== field);
  const lineOf = (row: Row): string =>
    JSON.stringify([row.operation, ...others.map(({ column }) => row[column])]);
  return [...Map.groupBy(rows, lineOf).values()]
    .filter((line) => line.some((row) => typeof row[figure] === "number"))
    .flatMap((line) => line.flatMap((a, i) => line.slice(i + 1).map((b): Pair => [figure, a, b])));
}

function causeOf(parsed: ParsedQuestion, path: string, limits: readonly Row[]): Hint | null {
  const plotsTime = parsed.asksMovedBy("load") || parsed.asksKind("repair");
  const isAboutSize = path === "workload.valueBytes" ||
    path === "workload.keys" && parsed.asksKind("repair");
  if (plotsTime && isAboutSize) return bandwidthHint(parsed);
  if (plotsTime && path === "network.bytesPerSecond") return sizeHint(parsed);
  if (NEEDS_CAPACITY.test(path) && parsed.asksMovedBy("load")) {
    const paced = path === "workload.clients" ? fixedRateHint(parsed) : null;
    return paced ?? capacityHint(parsed) ?? idleHint(parsed, limits);
  }
  if (path === "workload.rate" && parsed.asksKind("availability")) return capacityHint(parsed);
  if (path === "workload.operations" && "forMs" in parsed.first.workload) {
    return { text: "The load also ends after `workload.forMs`, which may come first." };
  }
  const mayBeStale = parsed.asks("stale") &&
    parsed.scenarios.some(({ config: { n, r, w } }) => r + w <= n);
  if (mayBeStale && !NEEDS_FAULT.test(path)) return readBackHint(parsed);
  const needsFault = NEEDS_FAULT.test(path) ||
    !parsed.asksMovedBy("load") && parsed.asksMovedBy("faults");
  if (!needsFault || parsed.first.faults.length > 0) return null;
  return {
    text: "The question has no fault.",
    remedy: { label: "Add random crashes", fault: "Random crashes" },
  };
}

/** Partial quorums need no fault for a stale get, but the get must come just after a put. */
function readBackHint(parsed: ParsedQuestion): Hint | null {
  const { workload } = parsed.first;
  const path = "workload.readBack";
  if (workload.kind !== "mix" || workload.trace || workload.readBack || parsed.varies(path)) {
    return null;
  }
  return {
    text: "Few gets follow a put of their key closely enough to miss it.",
    remedy: { label: "Read each put back at once", set: { [path]: [1] } },
  };
}

function sizeHint({ scenarios }: ParsedQuestion): Hint | null {
  const narrowest = Math.min(...scenarios.map(({ network }) => network.bytesPerSecond ?? Infinity));
  const bytes = Math.min(100_000, Math.round(narrowest / VALUES_PER_SECOND));
  if (scenarios.some(({ workload }) => workload.valueBytes >= bytes)) return null;
  return {
    text: "The values are small for links this wide.",
    remedy: { label: `Use ${formatCount(bytes)} bytes`, set: { "workload.valueBytes": [bytes] } },
  };
}

function noiseHint(pairs: readonly Pair[], runs: number): Hint | null {
  const isWide = ([figure, ...rows]: Pair): boolean =>
    rows.some((row) =>
      Number(row[`${figure}High`]) - Number(row[`${figure}Low`]) > WIDTH_MAX * Number(row[figure])
    );
  const more = Math.min(RUNS_MAX, 4 * runs);
  if (pairs.length === 0) return null;
  return {
    text: pairs.some(isWide)
      ? "The intervals are wide, and may hide a large effect."
      : "More runs can tell a small effect from none.",
    remedy: more > runs ? { label: `Make ${more} runs`, set: { runs: [more] } } : undefined,
    isNote: true,
  };
}
