/**
 * Checks a run on real processes with the simulator's checkers. The evidence is the clients'
 * history and the final contents of the disks.
 *
 * Real disks cannot be observed during the run. So the checks assume that a write was durable when
 * it was acknowledged, which killing nodes tests anyway, and checkers of a replica's internals are
 * left out. Checkers of durations report their findings but cannot fail the run, because other
 * programs may have kept the machine busy.
 */
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import { versioning } from "../../lib/dynamo/versions/versions.ts";
import type { Version } from "../../lib/dynamo/versions/versions.ts";
import { News } from "../../lib/simulation/budget/news.ts";
import { alwaysWriteable } from "../../lib/simulation/checkers/always_writeable.ts";
import { answersInTime } from "../../lib/simulation/checkers/answers_in_time.ts";
import { Causality, writesByKey } from "../../lib/simulation/checkers/causality.ts";
import type { Checker, Evidence } from "../../lib/simulation/checkers/checker.ts";
import { convergence } from "../../lib/simulation/checkers/convergence.ts";
import { deletedStaysDeleted } from "../../lib/simulation/checkers/deleted_stays_deleted.ts";
import { exactSiblings } from "../../lib/simulation/checkers/exact_siblings.ts";
import { honestReplies } from "../../lib/simulation/checkers/honest_replies.ts";
import { type CheckResult, runCheckers } from "../../lib/simulation/checkers/mod.ts";
import { noLostWrite } from "../../lib/simulation/checkers/no_lost_write.ts";
import { ownership } from "../../lib/simulation/checkers/ownership.ts";
import { quorumReads } from "../../lib/simulation/checkers/quorum_reads.ts";
import { uniqueDots } from "../../lib/simulation/checkers/unique_dots.ts";
import type { Holding } from "../../lib/simulation/healing.ts";
import { RunRecord } from "../../lib/simulation/record/run_record.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { History } from "../../lib/simulation/workload/history.ts";
import { type Convergence, forEachConcurrently, heldByPrimaries } from "../client/convergence.ts";
import type { ClusterView, HeldRecord } from "../client/cluster_view.ts";
import type { Wipe } from "../faults/live_faults.ts";
import { orphanedKeys, type Settling } from "../client/membership_watch.ts";
import { type ShownValue, valueOf } from "./requests.ts";

const reportsOnly = (checker: Checker): Checker => ({ ...checker, asserted: () => false });

/** The checkers that need no view inside the nodes, and so can judge a run on real processes. */
export const LIVE_CHECKERS: readonly Checker[] = [
  noLostWrite,
  exactSiblings,
  convergence,
  ownership,
  quorumReads,
  deletedStaysDeleted,
  uniqueDots,
  honestReplies,
  reportsOnly(answersInTime),
  reportsOnly(alwaysWriteable),
];

export interface LiveRun {
  readonly scenario: Scenario;
  readonly history: History;
  readonly keys: ReadonlySet<string>;
  /** The final ring as each member knows it. */
  readonly rings: readonly Ring[];
  /** True if a membership change was committed, so that ranges may have moved. */
  readonly hasMoved: boolean;
  /**
   * The result of waiting for all membership changes to complete; null if the scenario has none.
   */
  readonly settling: Settling | null;
  readonly wipes: readonly Wipe[];
  readonly convergence: Convergence;
  /** A description of each process that crashed without a fault killing it. */
  readonly crashes: readonly string[];
  /** Says which write supersedes which, if that is not decided by the contexts alone. */
  readonly causality?: Causality | undefined;
}

/** Reads the final records from the nodes, and runs the checkers on them and the history. */
export async function judgeLiveRun(view: ClusterView, run: LiveRun): Promise<CheckResult[]> {
  const keys = [...run.keys];
  const held = await forEachConcurrently(keys, (key) => heldByPrimaries(view, key));
  const holdings = new Map(keys.map((key, i) => [key, (held[i] ?? []).map(holdingOf)]));
  const hintsLeft = await view.hintsByHolder();
  const [ring] = run.rings;
  const orphanedReplicas = ring !== undefined && run.hasMoved ? await orphanedKeys(view, ring) : [];
  const evidence = evidenceOf(run, holdings, { hintsLeft, orphanedReplicas });
  return [
    crashCheck(run),
    ...(run.settling === null ? [] : [settlingCheck(run.settling)]),
    ...runCheckers(run.scenario, evidence, LIVE_CHECKERS),
  ];
}

/**
 * Builds the checkers' input from a run on real processes. `final` has each key's copies on its
 * owners, and `rest` has the hints and the copies on other nodes.
 */
export function evidenceOf(
  run: LiveRun,
  final: ReadonlyMap<string, readonly Holding[]>,
  rest: Pick<Evidence, "hintsLeft" | "orphanedReplicas">,
): Evidence {
  const { scenario, history, rings, wipes, convergence: { converged, keysDiffering }, keys } = run;
  const nodes = [...scenario.nodes, ...scenario.spares].map(({ id }) => id);
  const record = new AssumedDurable(history, nodes);
  for (const { node, at } of wipes) {
    for (const key of keys) record.destroyed(nodes.indexOf(node), key, "wiped", at);
  }
  for (const [key, holdings] of final) {
    for (const { node, siblings } of holdings) {
      if (siblings) record.committed(nodes.indexOf(node), key, { key, siblings }, 0);
    }
  }
  excuseWiped(record, run, final);
  return {
    scenario,
    history,
    record,
    news: new News([], scenario),
    causality: run.causality ?? new Causality(history),
    writes: writesByKey(history),
    final,
    holdingsAtHealing: [],
    divergentKeys: keysDiffering,
    converged,
    ...rest,
    rules: versioning(scenario.config.mode),
    rings,
    members: rings[0]?.state.members.length ?? 0,
    memberData: [],
    // No node needs to count as removed, as the record has only the disks of the final owners.
    notRemoved: [...nodes.keys()],
    handoffsPeak: 0,
    stats: [],
    requestsInFlightPeak: 0,
    boots: 0,
    actorsRenewed: 0,
    nodes,
  };
}

/** A record of a run that assumes that every write was durable by the time it was acknowledged. */
class AssumedDurable extends RunRecord {
  override readonly tombstoneCommits = null;

  override committedAt(): number {
    return 0;
  }
}

/**
 * Excuses the writes that may be lost because every disk that acknowledged them was wiped later.
 * Once ranges have moved, it is unknown which disks had a write, so it is excused if at least as
 * many disks were wiped as acknowledged it.
 *
 * Reads after those wipes may miss such a put too, unless the put has survived: a read after the
 * wipes has returned it, or an owner holds it at the end.
 */
function excuseWiped(
  record: RunRecord,
  { history, wipes, hasMoved }: LiveRun,
  final: Evidence["final"],
): void {
  if (wipes.length === 0) return;
  for (const write of history.operations) {
    const { id, kind, key, value, outcome, acks, startedAt, endedAt } = write;
    if (kind === "get" || outcome !== "ok") continue;
    const later = wipes.filter(({ at, since = 0 }) => at >= startedAt && since <= endedAt);
    const wiped = new Set(later.map(({ node }) => node));
    const isGone = acks.every((node) => wiped.has(node)) ||
      (hasMoved && wiped.size >= new Set(acks).size);
    if (!isGone) continue;
    record.copies.vanished.add(id);
    const copies = later.map(({ node, at }) => ({ node, at, how: "wiped" as const }));
    record.copies.excused.set(id, copies);
    const isKept = final.get(key)?.some(({ siblings }) =>
      siblings?.some((each) => each.value === value)
    );
    const wasFound = history.operations.some((read) =>
      read.returned.includes(id) && later.every(({ at }) => at < read.startedAt)
    );
    if (kind !== "put" || isKept || wasFound) continue;
    record.copies.assumeDestroyed(
      write,
      copies.filter(({ node }) => hasMoved || acks.includes(node)),
    );
  }
}

export function holdingOf(
  { node, record }: { readonly node: string; readonly record: HeldRecord | null },
): Holding {
  return { node, siblings: record?.siblings.map(versionOf) };
}

function versionOf(shown: HeldRecord["siblings"][number]): Version {
  const { dot, clock, dots, contentType = "", stampUs = 0 } = shown;
  return {
    value: valueOf(shown as ShownValue),
    contentType,
    dot,
    clock,
    ...(dots === undefined ? {} : { dots }),
    stampUs,
  };
}

function settlingCheck({ settled, tookMs, views }: Settling): CheckResult {
  const name = "membership-settles";
  const message =
    `membership changes or range transfers are not complete ${tookMs} ms after healing`;
  return {
    name,
    about:
      "every membership change is decided and its range transfers are complete within the bound",
    asserted: true,
    examined: views.length,
    found: settled ? 0 : 1,
    violations: settled ? [] : [{ checker: name, message }],
    excused: 0,
    excuses: [],
  };
}

function crashCheck({ crashes, scenario }: LiveRun): CheckResult {
  const name = "no-crashes";
  const violations = crashes.map((message) => ({ checker: name, message }));
  return {
    name,
    about: "no process ends by itself",
    asserted: true,
    examined: scenario.nodes.length,
    found: violations.length,
    violations,
    excused: 0,
    excuses: [],
  };
}
