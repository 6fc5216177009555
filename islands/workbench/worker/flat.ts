/** Tells of each varied setting that moves no shown figure beyond chance, and of the likely cause. */
import type { Row } from "../../../lib/experiments/experiment.ts";
import { type Figure, FIGURES } from "../../../lib/experiments/figures/figures.ts";
import { type Definition, RUNS_MAX } from "../../../lib/experiments/questions/definition.ts";
import { tabledFigures } from "../../../lib/experiments/questions/summary.ts";
import type { Varied } from "../../../lib/experiments/questions/varied.ts";
import { chanceOfDifference, type Estimate } from "../../../lib/stats/intervals.ts";
import { formatCount } from "../../../lib/text/format.ts";
import { RUNS } from "../plot_choice.ts";
import { plainPath } from "../question.ts";
import {
  type Asked,
  bandwidthHint,
  capacityHint,
  type Hint,
  OF_LOAD,
  OF_REPAIR,
  VALUES_PER_SECOND,
} from "./hints.ts";

/** A difference that is as likely by chance as `none` counts as none, and below `sure` as real. */
const CHANCE = { none: 0.05, sure: 0.005 };
/** The most pairs that the level is divided by: 100 values give 4,950, but they are not independent. */
const PAIRS_MAX = 50;
/** With an interval that is wider than this share of its figure, a large effect could hide. */
const WIDTH_MAX = 0.25;

const FOR_CAPACITY = /^(nodes|workload\.(rate|clients|think|keys|pattern|skew|hot|acts|ycsb))/;
const FOR_FAULTS =
  /^workload\.failover|^config\.(sloppy|p[rw]$|timeout|patience|hint|handoff|antiEnt|gossip|phi|transfer)/;
const OF_FAULTS: readonly Figure[] = ["served", "stale", "lost", "hints", ...OF_REPAIR];

type Pair = readonly [lower: Estimate, higher: Estimate];

/** `rows` are the plotted ones of a whole run. A hint names a field by its path. */
export function flatHints(
  asked: Asked,
  { varied, plots, runs }: Definition,
  rows: readonly Row[],
): Hint[] {
  const figures = tabledFigures(plots, rows);
  const names = figures.map((name) => FIGURES[name].title.toLowerCase()).join(" or ");
  const when = plots.some(({ table }) => table === "time") ? " over the whole run" : "";
  const hints = varied.flatMap((field): Hint[] => {
    const pairs = figures.flatMap((figure) => pairsOf(rows, figure, field, varied));
    const unequal = pairs.filter(([lower, higher]) => lower.measured !== higher.measured);
    if (runs === 1 && unequal.length > 0) return [ONE_RUN];
    // The chance is NaN if only one of the two has a value, and that is a difference too.
    const chance = Math.min(PAIRS_MAX, pairs.length) *
      unequal.reduce((least, pair) => Math.min(least, chanceOfDifference(...pair, runs)), 1);
    if (pairs.length === 0 || !(chance >= CHANCE.sure)) return [];
    const path = plainPath(field.path);
    const effect = chance >= CHANCE.none
      ? "moves no figure here beyond chance"
      : "makes a difference that may still be chance";
    const text = `Varying \`${path}\` ${effect}${when} (${names}).`;
    const cause = causeOf(asked, path) ?? noiseHint(unequal, runs);
    return [{ ...cause, text: cause === null ? text : `${text} ${cause.text}` }];
  });
  return [...new Set(hints)];
}

const ONE_RUN: Hint = {
  text: "Each point has one run and no interval, so a difference may be chance.",
  remedy: { label: `Make ${RUNS} runs`, set: { runs: [RUNS] } },
};

/** The figures of each two rows that differ only in this field, unless both are empty. */
function pairsOf(
  rows: readonly Row[],
  figure: Figure,
  field: Varied,
  varied: readonly Varied[],
): Pair[] {
  const others = varied.filter((each) => each !== field);
  const lineOf = (row: Row): string =>
    JSON.stringify([row.operation, ...others.map(({ column }) => row[column])]);
  const estimateOf = (row: Row): Estimate => {
    const measured = Number(row[figure] ?? NaN);
    const end = (name: string): number => Number(row[figure + name] ?? measured);
    return { measured, low: end("Low"), high: end("High") };
  };
  return [...Map.groupBy(rows, lineOf).values()]
    .map((line) => line.map(estimateOf).sort((a, b) => a.measured - b.measured))
    .filter((line) => line.some(({ measured }) => !Number.isNaN(measured)))
    .flatMap((line) => line.flatMap((lower, i) => line.slice(i + 1).map((b): Pair => [lower, b])));
}

function causeOf(asked: Asked, path: string): Hint | null {
  const isOfTime = asked.plots(...OF_LOAD, ...OF_REPAIR);
  const ofSize = path === "workload.valueBytes" ||
    path === "workload.keys" && asked.plots(...OF_REPAIR);
  if (isOfTime && ofSize) return bandwidthHint(asked);
  if (isOfTime && path === "network.bytesPerSecond") return sizeHint(asked);
  if (FOR_CAPACITY.test(path) && asked.plots(...OF_LOAD)) return capacityHint(asked);
  if (path === "workload.rate" && asked.plots("served")) return capacityHint(asked);
  const needsFault = FOR_FAULTS.test(path) || !asked.plots(...OF_LOAD) && asked.plots(...OF_FAULTS);
  if (!needsFault || asked.first.faults.length > 0) return null;
  return {
    text: "The question has no fault.",
    remedy: { label: "Add random crashes", fault: "Random crashes" },
  };
}

function sizeHint({ scenarios }: Asked): Hint | null {
  const narrowest = Math.min(...scenarios.map(({ network }) => network.bytesPerSecond ?? Infinity));
  const bytes = Math.min(100_000, Math.round(narrowest / VALUES_PER_SECOND));
  if (scenarios.some(({ workload }) => workload.valueBytes >= bytes)) return null;
  return {
    text: "The values are small for links this wide.",
    remedy: { label: `Use ${formatCount(bytes)} bytes`, set: { "workload.valueBytes": [bytes] } },
  };
}

function noiseHint(pairs: readonly Pair[], runs: number): Hint | null {
  const isWide = ({ measured, low, high }: Estimate): boolean => high - low > WIDTH_MAX * measured;
  const more = Math.min(RUNS_MAX, 4 * runs);
  if (pairs.length === 0) return null;
  return {
    text: pairs.flat().some(isWide)
      ? "The intervals are wide, and may hide a large effect."
      : "More runs can tell a small effect from none.",
    remedy: more > runs ? { label: `Make ${more} runs`, set: { runs: [more] } } : undefined,
  };
}
