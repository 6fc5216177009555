/**
 * The text that `simulate` and `fuzz` print. `soak --scenario` prints its checks in the same way.
 */
import { GUARDS } from "../lib/dynamo/types/guards.ts";
import type { CheckResult } from "../lib/simulation/checkers/mod.ts";
import type { RunResult } from "../lib/simulation/run.ts";
import type { FuzzSummary } from "../lib/simulation/scenario/fuzz.ts";
import type { Scenario } from "../lib/simulation/scenario/scenario.ts";
import { formatSeconds, plural } from "../lib/text/format.ts";
import type { Row } from "../lib/experiments/experiment.ts";
import { readable, TOO_FEW_NOTE } from "../lib/experiments/report/estimates.ts";

/** Formats the results of one simulated run and of its checks. */
export function describeRun(
  scenario: Scenario,
  result: RunResult,
  realMs: number,
  figures: readonly Row[],
): string {
  const { n, r, w, mode } = scenario.config;
  const { total, ok, failed, indeterminate } = result.operations;
  const perSecond = Math.round(result.events / realMs * 1_000);
  const { messages, dropped, duplicated, held, refused, delayed } = result.messages;
  return [
    `${scenario.nodes.length} nodes, N=${n} R=${r} W=${w}, ${mode}, seed ${scenario.seed}`,
    `${total} operations: ${ok} ok, ${failed} failed, ${indeterminate} indeterminate`,
    ...describeFigures(figures),
    ...(result.healingReads.total === 0 ? [] : [
      `${result.healingReads.total} reads during healing, after the faults: ` +
      `${result.healingReads.ok} ok`,
    ]),
    `${result.events} events and ${messages} messages (${dropped} dropped, ${refused} refused, ` +
    `${held} held, ${delayed} delayed, ${duplicated} duplicated)`,
    `faults: ${counts(result.faults) || "none"}`,
    ...describeBudget(result),
    `virtual time ${(result.virtualMs / 1_000).toFixed(3)} s, real time ` +
    `${(realMs / 1_000).toFixed(3)} s (${perSecond} events per second)`,
    "",
    ...describeChecks(result.checks),
    ...describeUnproven(result),
    ...result.missingEvents.map((event) =>
      `the order names '${event}', which never came, or could not come at that point`
    ),
    ...(result.checks.some(isUnused) ? ["(unused: there was nothing to check in this run)"] : []),
    "",
    `trace hash ${result.traceHash}`,
  ].join("\n");
}

function describeFigures(figures: readonly Row[]): string[] {
  const lines = figures.map((row) => {
    const { operation, throughput, mean, p50, p99, p999 } = readable(row);
    if (mean === null) return `  ${operation}: none succeeded`;
    const latencies = `mean ${mean}, p50 ${p50}, p99 ${p99}, p99.9 ${p999}`;
    const rate = throughput ?? "unlimited";
    return `  ${operation}: throughput ${rate} a second; latency in ms: ${latencies}`;
  });
  return lines.join().includes("†") ? [...lines, `  ${TOO_FEW_NOTE}`] : lines;
}

/**
 * Returns a line for each check, followed by its note, its first few violations and excused losses,
 * and the known holes of the protocol that it has met.
 */
export function describeChecks(checks: readonly CheckResult[]): string[] {
  return checks.flatMap((check) => [
    `${verdict(check)} ${check.name.padEnd(22)} ${check.about} ` +
    `(${check.examined} examined${check.found === 0 ? "" : `, ${check.found} found`}` +
    `${describeExcused(check)})`,
    ...(check.note === undefined ? [] : [`       ${check.note}`]),
    ...[...check.violations, ...check.excuses].slice(0, 5).map(({ message }) =>
      `       ${message}`
    ),
    ...(check.holes ?? []).map(({ hole, message }) => `       known hole ${hole}: ${message}`),
  ]);
}

function describeExcused({ excused, excusedOperations = [], storedLost = 0 }: CheckResult): string {
  const count = excusedOperations.length + storedLost;
  return count === 0 ? "" : `, ${count} ${excused > 0 ? "lost and " : ""}excused`;
}

/**
 * Returns the line on how many successful operations ran within the fault budget. There is no line
 * if none was counted, as in shards from an older release.
 */
function describeBudget({ budget }: Pick<RunResult, "budget">): string[] {
  const { within, beyond, excusedReads, excusedWrites } = budget;
  const total = within + beyond;
  if (total === 0) return [];
  // The percentage is rounded down, so that 100% really means all operations.
  const percent = Math.floor(1_000 * within / total) / 10;
  return [
    `fault budget: ${within} of ${total} successful operations within it (${percent}%); ` +
    `beyond it, ${plural(excusedReads, "read")} and ${plural(excusedWrites, "write")} were excused`,
  ];
}

/** Returns a FAILED line if the run proves nothing, as when no operation has succeeded. */
export function describeUnproven({ unproven }: Pick<RunResult, "unproven">): string[] {
  return unproven === null ? [] : [`FAILED ${unproven}`];
}

function verdict(check: CheckResult): string {
  if (check.found > 0) return check.asserted ? "FAILED" : "found ";
  if (check.holes !== undefined) return "hole  ";
  return isUnused(check) ? "unused" : "ok    ";
}

/** True if a check had nothing to examine, so its passing proves nothing. */
function isUnused({ found, examined }: CheckResult): boolean {
  return found === 0 && examined === 0;
}

/** Says in which share of the steady seeds, and of the others, each checker examined anything. */
function describeShares({ seeds, steadySeeds, examined }: FuzzSummary): string[] {
  const totals = { steady: steadySeeds, other: seeds - steadySeeds };
  return (["steady", "other"] as const).flatMap((group) => {
    const total = totals[group];
    // A share is rounded up, so that 0% means that the checker never examined anything.
    const shares = Object.entries(examined[group])
      .map(([name, count]) => `${name} ${Math.ceil(100 * count / total)}%`);
    const of = plural(total, `${group} seed`);
    return shares.length === 0 ? [] : [`examined, of ${of}: ${shares.join(", ")}`];
  });
}

/** Formats the summary of a fuzz run over many seeds. */
export function describeFuzz(summary: FuzzSummary, realMs: number): string {
  const { ok, failed, indeterminate } = summary.operations;
  const seconds = realMs / 1_000;
  const seedsPerSecond = (summary.seeds / seconds).toFixed(1);
  const virtualHours = (summary.virtualUs / 3_600_000_000).toFixed(1);
  const situations = Object.entries(summary.sometimes).filter(([name]) =>
    !name.startsWith("guard ")
  );
  const guards = GUARDS.map((name) => [name, summary.sometimes[`guard ${name}`]])
    .filter(([, runs]) => runs !== undefined);
  return [
    `${summary.seeds} seeds in ${formatSeconds(realMs)} (${seedsPerSecond} a second), ` +
    `${summary.events} events, ${virtualHours} virtual hours`,
    `${ok + failed + indeterminate} operations: ${ok} ok, ${failed} failed, ` +
    `${indeterminate} indeterminate`,
    `faults: ${counts(summary.faults) || "none"}`,
    `sometimes: ${counts(Object.fromEntries(situations))}`,
    `runs that needed each guard: ${counts(Object.fromEntries(guards)) || "not counted"}`,
    `never: ${summary.never.join(", ") || "-"}`,
    ...describeShares(summary),
    `reported in modes with weaker guarantees: ${counts(summary.reported) || "-"}`,
    ...describeBudget(summary),
    `excused: ${summary.excused}`,
    `known holes: ${counts(summary.holes) || "-"}`,
    `failing seeds: ${summary.failures.map(({ seed }) => seed).join(", ") || "none"}`,
  ].join("\n");
}

function counts(by: Readonly<Partial<Record<string, number>>>): string {
  return Object.entries(by).map(([name, count]) => `${name} ${count}`).join(", ");
}
