/**
 * Runs a scenario on real processes, in the same phases as a simulated run (`run_driver.ts`). First
 * clients send requests while faults happen. Then all faults are healed, and the replicas must
 * become equal within a time limit. The verdict comes from those of the simulator's checkers that
 * need no view inside the nodes.
 *
 * The scenario runs in real time: 40 s of virtual time take 40 s. There is no trace hash, and two
 * runs of one scenario differ.
 */
import { attemptHttp } from "../../lib/client/http.ts";
import { NodeError } from "../../lib/client/node_requests.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { CheckResult, Violation } from "../../lib/simulation/checkers/mod.ts";
import { whyUnproven } from "../../lib/simulation/checkers/unproven.ts";
import { causalityForLosses } from "../../lib/experiments/figures/last_writer.ts";
import { isMembershipFault } from "../../lib/faults/fault_traits.ts";
import type { Fault, FaultKind } from "../../lib/faults/faults.ts";
import type { RunResult } from "../../lib/simulation/run.ts";
import type { OutcomeCounts } from "../../lib/simulation/workload/operation_counts.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import type { History, HistoryListener } from "../../lib/simulation/workload/history.ts";
import { initialConfigOf } from "../../lib/simulation/world/cluster.ts";
import { type Convergence, forEachConcurrently, untilConverged } from "../client/convergence.ts";
import { ClusterView } from "../client/cluster_view.ts";
import { launchCluster, type RunningCluster } from "../launcher/launcher.ts";
import { LinkFaults } from "../../nodes/faults/link_faults.ts";
import { ScenarioClients } from "./clients.ts";
import { judgeLiveRun } from "./evidence.ts";
import { ScenarioFaults } from "../faults/live_faults.ts";
import { FollowedRing, untilSettled } from "../client/membership_watch.ts";
import type { ActKind } from "../faults/membership_orders.ts";
import { clientDelays, RestSender } from "./requests.ts";
import {
  requireRunnable,
  type SkippedFault,
  unsupportedFaults,
  withoutFaults,
} from "../faults/support.ts";
import { healsItself } from "../../lib/simulation/unfinished.ts";
import { withOccurrences } from "../../lib/faults/recurrence.ts";
import { withTargets } from "../../lib/faults/targets.ts";

export interface StartedRun {
  readonly cluster: RunningCluster;
  readonly view: ClusterView;
  readonly clients: ScenarioClients;
  readonly faults: Pick<ScenarioFaults, "isAtRest">;
  /** Returns the microseconds since the load began, and 0 before that. */
  readonly nowUs: () => number;
  readonly signal: AbortSignal;
}

/**
 * The hooks through which an experiment measures a run. The final reads that repair the replicas
 * wait until `afterFaults` has resolved.
 */
export interface RunMeter {
  beforeLoad(): Promise<void>;
  afterLoad(): void;
  afterFaults(): Promise<void>;
  close(): Promise<void>;
}

export interface LiveRunOptions {
  readonly meter?: (run: StartedRun) => RunMeter;
  /**
   * True to skip faults that are not possible on real processes and list them in the result,
   * instead of throwing.
   */
  readonly skipUnsupported?: boolean;
  /** Aborting this signal ends the load early. The operations made until then are still checked. */
  readonly signal?: AbortSignal;
  readonly onFault?: (fault: Fault, begins: boolean, atMs: number) => void;
  readonly onHealing?: () => void;
  /** Notified when each of the clients' operations begins and ends. */
  readonly historyListener?: HistoryListener;
  /** Called with each line that a node writes to stderr. */
  readonly onOutput?: (id: NodeId, line: string) => void;
}

export interface LiveRunResult {
  readonly name: string;
  readonly seed: number;
  /** True if no asserted checker found a violation, and `unproven` is null. */
  readonly ok: boolean;
  /** The reason why the run proves nothing, such as that no write succeeded; otherwise null. */
  readonly unproven: string | null;
  readonly operations: RunResult["operations"];
  readonly checks: readonly CheckResult[];
  /** The first few violations that each asserted checker found. */
  readonly violations: readonly Violation[];
  /**
   * The number of acknowledged writes that may be lost, because every disk that acknowledged them
   * was wiped.
   */
  readonly excused: number;
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  /**
   * The number of membership changes that the cluster committed, by kind. Changes that were not
   * possible are not counted.
   */
  readonly committed: Readonly<Partial<Record<ActKind, number>>>;
  /**
   * The number of lost ranges that were given up, by an `accept-loss` fault or automatically after
   * the load.
   */
  readonly lostRangesAccepted: number;
  readonly doubtfulRangesAccepted: number;
  readonly skipped: readonly SkippedFault[];
  /** The number of `list` operations in the script, which are neither sent nor checked. */
  readonly listingsSkipped: number;
  readonly loadMs: number;
  readonly convergence: Convergence;
}

/** Thrown if some of the scenario's faults are not possible on real processes. */
export class UnsupportedFaultsError extends Error {
  override name = "UnsupportedFaultsError";

  constructor(readonly faults: readonly SkippedFault[]) {
    const list = faults.map(({ index, kind, why }) => `faults[${index}] (${kind}): ${why}`);
    super(`these faults are not possible on real processes:\n  ${list.join("\n  ")}`);
  }
}

/**
 * How long to wait for each of the final reads that trigger read repair. It is far longer than a
 * node's usual request timeout, so that the node gives up first.
 */
const READ_TIMEOUT_MS = 60_000;
/**
 * After healing, the run waits this many request timeouts for old requests to die out. Nodes
 * remember a forwarded request for two timeouts, and its answer may take a third.
 */
const SETTLE_TIMEOUTS = 3;

/**
 * Launches a cluster, runs the scenario on it, and returns the checked result. Throws {@link
 * UnsupportedFaultsError}, a `ConfigError` if the scenario is too large for one machine or has a
 * setting that only the simulator supports, the errors of `launchCluster`, and `LaunchError` if a
 * node does not restart.
 */
export async function runScenarioLive(
  original: Scenario,
  options: LiveRunOptions = {},
): Promise<LiveRunResult> {
  requireRunnable(original);
  const skipped = unsupportedFaults(original);
  if (skipped.length > 0 && options.skipUnsupported !== true) {
    throw new UnsupportedFaultsError(skipped);
  }
  const targeted = withTargets(original);
  const scenario = withoutFaults(targeted, unsupportedFaults(targeted));
  const { members, ring } = initialConfigOf(scenario);
  const { onOutput, signal } = options;
  const cluster = await launchCluster({
    nodes: members.length,
    drawn: { members, ring },
    config: scenario.config,
    latency: scenario.network.latency,
    zoneMatrix: scenario.network.zones,
    port: 0,
    allowFaults: true,
    spares: scenario.spares.map(({ id }) => id),
    ...(onOutput === undefined ? {} : { onOutput }),
    ...(signal === undefined ? {} : { signal }),
  });
  try {
    return { ...await carryOut(cluster, scenario, options), skipped };
  } finally {
    await cluster.close();
  }
}

async function carryOut(
  cluster: RunningCluster,
  scenario: Scenario,
  { signal, onFault, onHealing, historyListener, meter: meterOf }: LiveRunOptions,
): Promise<Omit<LiveRunResult, "skipped">> {
  const followed = new FollowedRing(Ring.over(cluster.initialConfig.ring, scenario.config.n));
  const view = new ClusterView(cluster, followed);
  const mayMove = scenario.faults.some(isMembershipFault);
  const random = SeededRandom.from(scenario.seed).child("live");
  let startedMs = Infinity;
  const nowUs = () => Math.round(Math.max(0, performance.now() - startedMs) * 1_000);
  const clientLinks = new LinkFaults(random.child("client links"), nowUs);
  const accepted = { lost: new Set<string>(), doubtful: new Set<string>() };
  const acceptLoss = async () => {
    const { lost, doubtful } = await view.acceptLoss();
    for (const start of lost) accepted.lost.add(start);
    for (const start of doubtful) accepted.doubtful.add(start);
  };
  const faults = new ScenarioFaults({
    cluster,
    scenario,
    clientLinks,
    nowUs,
    random: random.child("membership"),
    acceptLoss,
    onFault: (fault, begins) => onFault?.(fault, begins, nowUs() / 1_000),
  });
  const urlOf = (node: NodeId) => cluster.node(node).url;
  const sender = new RestSender(
    (node) => cluster.node(node),
    clientLinks,
    clientDelays(scenario, random.child("clients")),
  );
  const afterPreload = (): Promise<void> => faults.limitBandwidth();
  const clients = new ScenarioClients({ scenario, world: followed, sender, nowUs, afterPreload });
  clients.history.listener = historyListener ?? null;
  const ended = new AbortController();
  const asked = signal === undefined ? ended.signal : AbortSignal.any([ended.signal, signal]);
  const meter = meterOf?.({ cluster, view, clients, faults, nowUs, signal: asked });
  try {
    await meter?.beforeLoad();
    startedMs = performance.now();
    if (mayMove) followed.follow(view);
    faults.begin();
    await Promise.race([work(clients, scenario, asked), faults.failure]);
    const loadMs = Math.round(nowUs() / 1_000);
    meter?.afterLoad();
    onHealing?.();
    await faults.heal();
    // A measured run without faults or failures skips the wait for old requests: only copies for
    // replicas are still in flight, and convergence waits for those. A run that exists for its
    // verdict always waits.
    const isCalm = meter !== undefined && scenario.faults.length === 0 &&
      clients.history.operations.every(({ outcome }) => outcome === "ok");
    const drained = isCalm ? undefined : untilRequestsExpire(scenario, clients.history);
    await Promise.all([drained, meter?.afterFaults()]);
    const isAtRest = () => faults.isAtRest;
    const moved = () => untilSettled(view, isAtRest, scenario.convergeWithinMs, ended.signal);
    // The transfers and the convergence share one time limit, so convergence gets what this wait
    // leaves of it.
    const settling = mayMove ? await Promise.race([moved(), faults.failure]) : null;
    followed.end();
    followed.ring = settling?.views[0]?.ring ?? followed.ring;
    const { ring } = followed;
    // Any loss can be accepted now, as every disk that will ever return is back.
    await acceptLoss();
    const convergence = await untilConverged(
      view,
      [...clients.keys],
      scenario.convergeWithinMs - (settling?.tookMs ?? 0),
      async (keys) => {
        // Losses are accepted again at each poll, as a wiped node may only now have learnt which
        // ranges it owns.
        await acceptLoss();
        if (!healsItself(scenario)) await readAll(ring, urlOf, keys);
      },
    );
    const { history, keys } = clients;
    const { wipes, crashes, injected, committed } = faults;
    const rings = settling?.views.map((each) => each.ring) ?? [ring];
    const hasMoved = Object.keys(committed).length > 0;
    const run = { history, keys, rings, hasMoved, settling, wipes, crashes, convergence };
    const checks = await judgeLiveRun(view, {
      ...run,
      scenario: withOccurrences(scenario, loadMs),
      causality: meter && causalityForLosses(scenario, history),
    });
    const figures = figuresOf(scenario, history);
    return {
      ...verdictOf(checks, figures),
      ...figures,
      faults: injected,
      committed,
      lostRangesAccepted: accepted.lost.size,
      doubtfulRangesAccepted: accepted.doubtful.size,
      listingsSkipped: clients.listingsSkipped,
      loadMs,
      convergence,
    };
  } finally {
    ended.abort();
    followed.end();
    faults.close();
    await meter?.close();
  }
}

/**
 * Runs the load until it is done, its time is over or `asked` aborts. Operations in flight are
 * completed.
 */
async function work(
  clients: ScenarioClients,
  { durationMs, endWhenIdle }: Scenario,
  asked: AbortSignal,
): Promise<void> {
  const over = new AbortController();
  const timer = setTimeout(() => over.abort(), durationMs);
  const ended = AbortSignal.any([over.signal, asked]);
  try {
    await clients.run(ended);
    if (endWhenIdle || ended.aborted) return;
    await new Promise((resolve) => ended.addEventListener("abort", resolve, { once: true }));
  } finally {
    clearTimeout(timer);
  }
}

/** Waits until requests that were in flight when the faults ended can have no more effects. */
async function untilRequestsExpire({ config }: Scenario, { operations }: History): Promise<void> {
  const longestMs = operations.reduce(
    (max, { options }) => Math.max(max, options.timeoutMs),
    config.timeoutMs,
  );
  await new Promise((resolve) => setTimeout(resolve, SETTLE_TIMEOUTS * longestMs));
}

/** Reads from all owners of each key, so that read repair makes them equal. */
async function readAll(
  ring: Ring,
  urlOf: (node: NodeId) => string,
  keys: readonly string[],
): Promise<void> {
  await forEachConcurrently(keys, async (key) => {
    const owners = ring.primariesOfKey(key);
    const url = `${urlOf(owners[0] as NodeId)}/kv/${encodeURIComponent(key)}?r=${owners.length}`;
    // The read's HTTP status is ignored: the key may be absent, or too few owners may answer for
    // now.
    const answer = await attemptHttp(fetch, { method: "GET", url, timeoutMs: READ_TIMEOUT_MS });
    if (!("response" in answer)) throw new NodeError(answer);
  });
}

function verdictOf(
  checks: readonly CheckResult[],
  { operations }: Pick<LiveRunResult, "operations">,
) {
  const asserted = checks.filter((check) => check.asserted);
  const violations = asserted.flatMap((check) => check.violations);
  const excused = asserted.reduce((sum, each) => sum + each.excused, 0);
  const unproven = whyUnproven(operations.byKind);
  const ok = violations.length === 0 && unproven === null;
  return { ok, unproven, checks, violations, excused };
}

function figuresOf({ name, seed }: Scenario, { operations }: History) {
  const zero = () => ({ ok: 0, failed: 0, indeterminate: 0 });
  const total = zero();
  const byKind: Record<string, OutcomeCounts & ReturnType<typeof zero>> = {};
  for (const { kind, outcome } of operations) {
    const counts = byKind[kind] ?? zero();
    byKind[kind] = counts;
    const ended = outcome === "pending" ? "indeterminate" : outcome;
    counts[ended]++;
    total[ended]++;
  }
  return { name, seed, operations: { total: operations.length, ...total, byKind } };
}
