/**
 * Formats the result of a soak for the terminal: the faults, the counts of requests, and the
 * verdict of each check.
 */
import type { Convergence } from "../../cluster/client/convergence.ts";
import type { Availability, Share } from "../../cluster/soak/availability.ts";
import { ACT_NAMES, ACTS, isOperatorAct } from "../../cluster/soak/acts.ts";
import type { FailedAct } from "../../cluster/soak/operator.ts";
import type { SoakReport } from "../../cluster/soak/run.ts";
import { formatSeconds, plural } from "../../lib/text/format.ts";

const SHOWN_MAX = 10;

export function describe(report: SoakReport): string {
  const { operations: { gets, getsFailed, puts, acknowledged, failed, indeterminate } } = report;
  const { rounds, availability } = report;
  const { requests: { whole, cut }, attempts, excluded } = availability;
  const acts = ACT_NAMES.filter((act) => report.acts[act] > 0)
    .map((act) => `${report.acts[act]} ${act}`);
  const both = (pick: (from: Availability) => Share) => shareOf(pick(whole), pick(cut));
  const served = shareOf(whole.gets, whole.puts, cut.gets, cut.puts);
  const succeeded = shareOf(
    attempts.whole.gets,
    attempts.whole.puts,
    attempts.cut.gets,
    attempts.cut.puts,
  );
  return [
    `Cluster ${report.cluster}: ${report.nodes} nodes, N=${report.n} R=${report.r} W=${report.w}, ` +
    `${report.clients} clients for ${formatSeconds(report.loadMs)}` +
    (rounds === 1 ? "" : ` in ${rounds} rounds`),
    `  acts          ${acts.join(", ") || "none"}`,
    `  requests      ${gets + puts} = ${gets} gets + ${puts} puts`,
    `  gets          ${gets} = ${gets - getsFailed} answered + ${getsFailed} failed`,
    `  puts          ${puts} = ${acknowledged} acknowledged + ${failed} failed + ` +
    `${indeterminate} indeterminate`,
    `  served        ${served} by nodes that were up: ` +
    `gets ${both((from) => from.gets)}, puts ${both((from) => from.puts)}`,
    ...unservedLines(availability.unserved),
    ...(excluded === 0 ? [] : [
      `                ${excluded} more failed while too few nodes were up, or met only dead ones`,
    ]),
    `                during partitions ${shareOf(cut.gets, cut.puts)}`,
    `  attempts      ${succeeded} succeeded at the first node asked, or the next`,
    `  suspicions    ${report.falseSuspicions} of nodes that nothing had happened to`,
    ...acceptedOf(report).map((text) => `  given up      ${text} after the load`),
    "",
    `Checked after ${rounds === 1 ? "the load" : "each round"}, on the nodes' disks:`,
    ...checks(report),
  ].join("\n");
}

/** Describes the ranges whose loss was accepted, in phrases such as "3 ranges in doubt". */
export function acceptedOf(
  counts: Pick<SoakReport, "lostRangesAccepted" | "doubtfulRangesAccepted">,
): string[] {
  return Object.entries({
    "lost": counts.lostRangesAccepted,
    "in doubt": counts.doubtfulRangesAccepted,
  })
    .flatMap(([state, count]) => count === 0 ? [] : `${plural(count, "range")} ${state}`);
}

function unservedLines(unserved: SoakReport["availability"]["unserved"]): string[] {
  const reasons = Object.entries(unserved).map(([reason, count]) => `${count} ${reason}`);
  return reasons.length === 0 ? [] : [`                not served: ${reasons.join(", ")}`];
}

function checks(report: SoakReport): string[] {
  const { verdict: { lost, surfaced, strangers }, convergence, moves, operations } = report;
  const { failedAct } = report;
  const line = (ok: boolean, text: string) => `  ${ok ? "ok  " : "FAIL"}  ${text}`;
  return [
    line(
      lost.length === 0 && operations.acknowledged > 0,
      `every owner has all ${operations.acknowledged} acknowledged writes: ${lost.length} lost`,
    ),
    ...lostLines(lost),
    line(
      surfaced.length + strangers.length === 0,
      `no other write exists: ${surfaced.length} that had been refused, ` +
        `${strangers.length} that no client made`,
    ),
    line(
      convergence.converged,
      `all owners of ${report.keysChecked} keys have equal replicas: ` +
        `${convergence.keysDiffering.length} keys differ, ${hintsOf(convergence)}, ` +
        `${formatSeconds(convergence.tookMs)} after ${moves === null ? "the faults" : "the moves"}`,
    ),
    ...(moves === null ? [] : [
      line(
        moves.settled,
        `all membership changes are complete, after ${formatSeconds(moves.tookMs)}`,
      ),
    ]),
    ...ACTS.filter((act) => isOperatorAct(act) && report.acts[act] > 0).map((act) =>
      act === failedAct?.act
        ? line(false, describeFailedAct(failedAct))
        : line(true, `${act}: all checks passed, ${report.acts[act]} of ${report.acts[act]} times`)
    ),
  ];
}

export function describeFailedAct({ act, node, why }: FailedAct): string {
  return `${act} of ${node}: ${why}`;
}

function lostLines(lost: SoakReport["verdict"]["lost"]): string[] {
  return lost.slice(0, SHOWN_MAX).map(({ key, element, coordinator, acks, hints, atMs }) => {
    const forWhom = hints.map(({ holder, for: target }) => `${holder} for ${target}`);
    const at = formatSeconds(atMs);
    return `        lost: '${element}' of ${key}, acknowledged at ${at} by ${coordinator}, ` +
      `on ${acks.join(", ")}${forWhom.length === 0 ? "" : `; hints: ${forWhom.join(", ")}`}`;
  });
}

function hintsOf({ hintsLeft, hintsTookMs }: Convergence): string {
  return hintsTookMs === null
    ? `${hintsLeft} hints left`
    : `no hint left after ${formatSeconds(hintsTookMs)}`;
}

function shareOf(...shares: readonly Share[]): string {
  const requests = shares.reduce((sum, share) => sum + share.requests, 0);
  const served = shares.reduce((sum, share) => sum + share.served, 0);
  if (requests === 0) return "no requests";
  return `${(100 * served / requests).toFixed(3)}% (${served} of ${requests})`;
}
