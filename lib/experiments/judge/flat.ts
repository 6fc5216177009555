/**
 * Explains flat curves: makes a hint for each varied setting that has no significant effect on any
 * figure shown, with the likely cause.
 */
import type { Row } from "../experiment.ts";
import { type Figure, FIGURES } from "../figures/figures.ts";
import { type Definition, RUNS_MAX } from "../questions/definition.ts";
import { tabledFigures } from "../questions/summary.ts";
import { plainPath, type Varied } from "../questions/varied.ts";
import { chanceOfDifference, type Estimate } from "../../stats/intervals.ts";
import { formatCount } from "../../text/format.ts";
import { STATED_RUNS } from "../questions/from_scenario.ts";
import {
  bandwidthHint,
  capacityHint,
  type Hint,
  type ParsedQuestion,
  VALUES_PER_SECOND,
} from "./hints.ts";

/**
 * The thresholds for the p-value of a difference. From `none` up, the setting counts as having no
 * effect. Below `sure`, the effect counts as real. In between, the hint says that it may be chance.
 */
const CHANCE = { none: 0.05, sure: 0.005 };
/**
 * The cap on the number of comparisons in the Bonferroni correction. 100 values make 4,950 pairs,
 * but those are not independent.
 */
const PAIRS_MAX = 50;
/** A confidence interval wider than this share of its value could hide a large effect. */
const WIDTH_MAX = 0.25;

const NEEDS_CAPACITY = /^(nodes|workload\.(rate|clients|think|keys|pattern|skew|hot|acts|ycsb))/;
const NEEDS_FAULT =
  /^workload\.failover|^config\.(sloppy|p[rw]$|timeout|patience|hint|handoff|antiEnt|gossip|phi|transfer)/;

type Pair = readonly [lower: Estimate, higher: Estimate];

/**
 * Returns the hints on varied settings without a clear effect. `rows` are the plotted rows of a
 * finished run. The hints name fields by their paths.
 */
export function flatHints(
  parsed: ParsedQuestion,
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
    // The p-value is NaN if only one row of a pair has a value. That counts as a real difference.
    const lowestChance = unequal
      .reduce((least, pair) => Math.min(least, chanceOfDifference(...pair, runs)), 1);
    const chance = Math.min(PAIRS_MAX, pairs.length) * lowestChance;
    if (pairs.length === 0 || !(chance >= CHANCE.sure)) return [];
    const path = plainPath(field.path);
    const effect = chance >= CHANCE.none
      ? "moves no figure here beyond chance"
      : "makes a difference that may still be chance";
    const text = `Varying \`${path}\` ${effect}${when} (${names}).`;
    const cause = causeOf(parsed, path) ?? noiseHint(unequal, runs);
    return [{ ...cause, text: cause === null ? text : `${text} ${cause.text}` }];
  });
  return [...new Set(hints)];
}

const ONE_RUN: Hint = {
  text: "Each point has one run and no interval, so a difference may be chance.",
  remedy: { label: `Make ${STATED_RUNS} runs`, set: { runs: [STATED_RUNS] } },
};

/**
 * Returns the figure's estimates for each pair of rows that differ only in `field`. Curves with no
 * value at all are skipped.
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

function causeOf(parsed: ParsedQuestion, path: string): Hint | null {
  const plotsTime = parsed.plotsMovedBy("load") || parsed.plotsKind("repair");
  const isAboutSize = path === "workload.valueBytes" ||
    path === "workload.keys" && parsed.plotsKind("repair");
  if (plotsTime && isAboutSize) return bandwidthHint(parsed);
  if (plotsTime && path === "network.bytesPerSecond") return sizeHint(parsed);
  if (NEEDS_CAPACITY.test(path) && parsed.plotsMovedBy("load")) return capacityHint(parsed);
  if (path === "workload.rate" && parsed.plotsKind("availability")) return capacityHint(parsed);
  const needsFault = NEEDS_FAULT.test(path) ||
    !parsed.plotsMovedBy("load") && parsed.plotsMovedBy("faults");
  if (!needsFault || parsed.first.faults.length > 0) return null;
  return {
    text: "The question has no fault.",
    remedy: { label: "Add random crashes", fault: "Random crashes" },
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
