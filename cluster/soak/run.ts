/**
 * Runs a soak: real node processes under load while faults are injected. Then all faults end, and
 * the disks must contain all acknowledged writes.
 *
 * A long soak is a series of rounds, each with its own keys and its own check. So a lost write is
 * found within minutes, and neither memory nor disks grow with the duration.
 *
 * A soak has up to three parts, each with its own cluster. Faults are injected into a launcher's
 * cluster. Operators' acts need nodes that were started by hand, and follow on a cluster built with
 * `--join` and on one built with `--peers`. Each part's share of the time is proportional to its
 * number of acts (`acts.ts`).
 */
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import type { HistoryWriter } from "../../lib/simulation/workload/history_file.ts";
import { type Convergence, untilConverged } from "../client/convergence.ts";
import { ClusterView } from "../client/cluster_view.ts";
import {
  launchCluster,
  LaunchError,
  type LaunchOptions,
  type RunningCluster,
} from "../launcher/launcher.ts";
import { untilSettled } from "../client/membership_watch.ts";
import {
  type Act,
  ACT_NAMES,
  DESTROYING,
  type FaultAct,
  isOperatorAct,
  MOVING,
  needsPeers,
  type OperatorAct,
} from "./acts.ts";
import {
  AvailabilityMeter,
  type AvailabilityReport,
  newAvailabilityReport,
} from "./availability.ts";
import { Caller } from "./caller.ts";
import { HandStartedCluster } from "./hand_started_cluster.ts";
import { Ledger, newCounts, type OperationCounts } from "./ledger.ts";
import { Nemesis } from "./nemesis.ts";
import { type FailedAct, Operator, quickReaping } from "./operator.ts";
import { removeKeys, SetClient, SetKeys, type SoakHistory } from "./set_client.ts";
import { SuspicionWatch } from "./suspicions.ts";
import { type Verdict, verify } from "./verify.ts";

export interface SoakOptions {
  readonly launch: LaunchOptions;
  readonly clients: number;
  readonly keys: number;
  /** The total duration of the load, over all rounds. */
  readonly seconds: number;
  /**
   * The duration of the load in one round. After each round, all faults end and the disks are
   * checked.
   */
  readonly roundSeconds: number;
  readonly acts: readonly Act[];
  /** The mean duration of an injected fault, in milliseconds. */
  readonly actMs: number;
  /** The time that the cluster may take to converge after the last fault, in milliseconds. */
  readonly settleMs: number;
  readonly seed: string;
  /** The path of another version's `cli/node.ts`, for the nodes that are started by hand. */
  readonly nodeProgram?: string | undefined;
  /** Aborting this signal ends the load early. The writes made until then are still verified. */
  readonly signal?: AbortSignal;
  /** Records every operation of the clients, if given. */
  readonly history?: HistoryWriter;
  readonly onAct?: (act: Act, nodes: readonly string[], atMs: number) => void;
  readonly onFailedAct?: (failure: FailedAct) => void;
  readonly onHealing?: () => void;
  /** Called with the report so far after each round but the last. */
  readonly onRound?: (report: SoakReport) => void;
}

/** The result of a soak. Its figures are sums over all rounds, unless a field says otherwise. */
export interface SoakReport {
  /** The name of the last cluster that the soak ran. `nodes` is that cluster's size. */
  readonly cluster: string;
  readonly nodes: number;
  readonly n: number;
  readonly r: number;
  readonly w: number;
  readonly clients: number;
  readonly seed: string;
  readonly rounds: number;
  readonly loadMs: number;
  readonly acts: Readonly<Record<Act, number>>;
  readonly operations: Readonly<OperationCounts>;
  readonly availability: AvailabilityReport;
  /**
   * How often a node was believed to be down although no fault had hit it. This does not affect
   * `ok`.
   */
  readonly falseSuspicions: number;
  /**
   * The wait from the end of the load until all membership changes were complete, in the slowest
   * round. Null if the soak adds no nodes.
   */
  readonly moves: Moves | null;
  /**
   * The result of waiting for equal replicas in the worst round: a round that failed, or else the
   * slowest.
   */
  readonly convergence: Convergence;
  /**
   * The number of ranges that were still lost after the load. Their loss was accepted, but a write
   * missing from them still fails the soak.
   */
  readonly lostRangesAccepted: number;
  /** The number of ranges that were still in doubt after the load, and whose loss was accepted. */
  readonly doubtfulRangesAccepted: number;
  readonly keysChecked: number;
  readonly verdict: Verdict;
  /** The operator's act whose check failed and so ended the soak, or null. */
  readonly failedAct: FailedAct | null;
  /**
   * True if the soak has passed: at least one write was acknowledged, no acknowledged write is
   * lost, no refused write is stored, nothing is stored that no client wrote, all replicas are
   * equal, no hint is left, all membership changes are complete, and no operator's act has failed.
   */
  readonly ok: boolean;
}

interface Moves {
  readonly settled: boolean;
  readonly tookMs: number;
}

/**
 * Runs a soak and returns its report. Throws like {@link launchCluster}, and throws `LaunchError`
 * if a node does not restart.
 */
export async function runSoak(options: SoakOptions): Promise<SoakReport> {
  const { launch, acts } = options;
  const { n, w } = clusterConfig(launch.config);
  const destroying = acts.find((act) => DESTROYING.includes(act));
  if (w < 2 && destroying !== undefined) {
    throw new LaunchError(
      "refused",
      `Cannot soak with ${destroying} and W=${w}: the disk may have the only copy of a write. ` +
        "W must be 2 or more",
    );
  }
  const byOperator = acts.filter(isOperatorAct);
  if (byOperator.length > 0 && Math.min(n, launch.nodes ?? n) < 2) {
    throw new LaunchError(
      "refused",
      `Cannot soak with ${byOperator[0]} and one copy of each key: N and --nodes must be 2 or more`,
    );
  }
  return await new Soak(options).run(acts.filter((act) => !isOperatorAct(act)), byOperator);
}

type SoakCluster = Pick<RunningCluster, "id" | "nodes" | "node" | "onChange" | "secretFile"> & {
  readonly initialConfig: Pick<RunningCluster["initialConfig"], "config">;
};

/** One part of a soak: a cluster, its meters, and the function that injects faults into it. */
interface Part {
  readonly cluster: SoakCluster;
  readonly view: ClusterView;
  readonly meter: AvailabilityMeter;
  readonly suspicions: SuspicionWatch;
  /** Injects faults, or carries out operators' acts, until the signal is aborted. */
  readonly act: (over: AbortSignal) => Promise<void>;
  /**
   * Waits until the membership changes are complete. Resolves with null if this part makes none.
   */
  readonly untilMoved: () => Promise<Moves | null>;
}

/** The results of the checks after one round's load. */
interface RoundEnd {
  readonly moves: Moves | null;
  readonly convergence: Convergence;
  readonly verdict: Verdict;
  readonly keysChecked: number;
}

class Soak {
  private readonly random: SeededRandom;
  private readonly acts = Object.fromEntries(ACT_NAMES.map((act) => [act, 0])) as Record<
    Act,
    number
  >;
  private readonly availability = newAvailabilityReport();
  private readonly watches: SuspicionWatch[] = [];
  private readonly counts = newCounts();
  private readonly ends: RoundEnd[] = [];
  private readonly startedMs = performance.now();
  private readonly history: SoakHistory | null;
  private failedAct: FailedAct | null = null;
  private loadMs = 0;
  private readonly accepted = { lostRangesAccepted: 0, doubtfulRangesAccepted: 0 };

  constructor(private readonly options: SoakOptions) {
    this.random = SeededRandom.from(options.seed);
    this.history = options.history === undefined
      ? null
      : { writer: options.history, startedUs: this.startedMs * 1_000 };
  }

  async run(faults: readonly FaultAct[], byOperator: readonly OperatorAct[]): Promise<SoakReport> {
    const { seconds, acts, signal, onRound } = this.options;
    const parts = [byOperator.filter((act) => !needsPeers(act)), byOperator.filter(needsPeers)]
      .filter((some) => some.length > 0);
    if (parts.length === 0) return await this.withFaults(faults, seconds);
    const secondsOf = (some: readonly Act[]) => seconds * some.length / acts.length;
    let report = faults.length === 0 ? null : await this.withFaults(faults, secondsOf(faults));
    for (const some of parts) {
      if (report !== null && (!report.ok || signal?.aborted === true)) break;
      if (report !== null) onRound?.(report);
      report = await this.withOperator(some, secondsOf(some));
    }
    return report as SoakReport;
  }

  private get launch(): LaunchOptions {
    const { launch, signal } = this.options;
    return signal === undefined ? launch : { ...launch, signal };
  }

  private async withFaults(acts: readonly FaultAct[], seconds: number): Promise<SoakReport> {
    const { actMs, settleMs } = this.options;
    const cluster = await launchCluster({ ...this.launch, allowFaults: true });
    try {
      const watched = this.watch(cluster, new ClusterView(cluster));
      const { view, meter, suspicions } = watched;
      const nemesis = new Nemesis({
        cluster,
        view,
        random: this.random.child("nemesis"),
        acts,
        actMs,
        onAct: (act, nodes) => this.noteAct(act, nodes),
        onCut: (isCut) => meter.isCut = isCut,
        onEnding: (node) => meter.ending([node]),
        onDisturbed: (nodes) => suspicions.disturb(nodes),
      });
      const untilMoved = async () => {
        if (!acts.some((act) => MOVING.includes(act))) return null;
        const never = new AbortController().signal;
        const isDecided = () => nemesis.areDecommissionsDone;
        const { settled, tookMs } = await untilSettled(view, isDecided, settleMs, never);
        return { settled, tookMs };
      };
      return await this.rounds(
        { ...watched, act: (over) => nemesis.run(over), untilMoved },
        seconds,
      );
    } finally {
      await cluster.close();
    }
  }

  private async withOperator(acts: readonly OperatorAct[], seconds: number): Promise<SoakReport> {
    const { launch, options: { actMs, settleMs, signal, nodeProgram, onFailedAct } } = this;
    const reaping = acts.includes("old-backup") ? quickReaping(clusterConfig(launch.config)) : {};
    const config = { ...launch.config, ...reaping };
    const how = { config, program: nodeProgram, hasList: acts.some(needsPeers) };
    const cluster = await HandStartedCluster.start({ ...launch, ...how });
    try {
      const watched = this.watch(cluster, new ClusterView(cluster));
      const operator = new Operator({
        cluster,
        view: watched.view,
        random: this.random.child("operator"),
        acts,
        actMs,
        patienceMs: settleMs,
        interrupted: signal,
        onAct: (act, nodes) => this.noteAct(act, nodes),
        onDisturbed: (nodes) => watched.suspicions.disturb(nodes),
        onFailure: (failure) => {
          this.failedAct = failure;
          onFailedAct?.(failure);
        },
      });
      const untilMoved = () => Promise.resolve(null);
      return await this.rounds(
        { ...watched, act: (over) => operator.run(over), untilMoved },
        seconds,
      );
    } finally {
      await cluster.close();
    }
  }

  private watch(cluster: SoakCluster, view: ClusterView): Omit<Part, "act" | "untilMoved"> {
    const { config } = cluster.initialConfig;
    const quorum = Math.max(config.r, config.w);
    const meter = new AvailabilityMeter(cluster, quorum, fetch, this.availability);
    const suspicions = new SuspicionWatch({
      config,
      get nodes() {
        return cluster.nodes;
      },
    }, async (id) => {
      // A node that ends while it is asked counts as suspecting nobody.
      const peers = await view.status(id).then((status) => status.peers, () => ({}));
      return Object.entries(peers).flatMap(([peer, { up }]) => up ? [] : [peer]);
    });
    this.watches.push(suspicions);
    return { cluster, view, meter, suspicions };
  }

  private noteAct(act: Act, nodes: readonly string[]): void {
    this.acts[act]++;
    this.options.onAct?.(act, nodes, performance.now() - this.startedMs);
  }

  private async rounds(part: Part, seconds: number): Promise<SoakReport> {
    const { options } = this;
    part.suspicions.start();
    try {
      for (let leftS = seconds;; leftS -= options.roundSeconds) {
        const isLast = leftS <= options.roundSeconds;
        await this.round(part, Math.min(leftS, options.roundSeconds), isLast);
        const report = this.report(part.cluster);
        if (isLast || !report.ok || options.signal?.aborted === true) return report;
        options.onRound?.(report);
      }
    } finally {
      part.meter.close();
      await part.suspicions.stop();
    }
  }

  private async round(part: Part, seconds: number, isLast: boolean): Promise<void> {
    const { options, random, ends } = this;
    const { cluster, view, meter } = part;
    const ledger = new Ledger(this.counts);
    const over = AbortSignal.timeout(Math.round(seconds * 1_000));
    const signal = options.signal === undefined ? over : AbortSignal.any([over, options.signal]);
    const keys = new SetKeys(`set${ends.length + 1}`, options.keys);
    const nodes = () => cluster.nodes.map(({ url }) => url);
    const callerWith = (random: SeededRandom, multiplex: boolean) =>
      new Caller({ nodes, random, meter: meter.client(), multiplex });
    const batches = callerWith(random.child(`batches of round ${ends.length}`), true);
    // Half of the clients send their calls in batches. With fewer than four clients none does, as a
    // batch needs two calls.
    const singles = options.clients < 4 ? options.clients : Math.ceil(options.clients / 2);
    const clients = Array.from({ length: options.clients }, (_, index) => {
      const own = random.child(`client ${index} of round ${ends.length}`);
      const caller = index < singles ? callerWith(own, false) : batches;
      return new SetClient({ index, caller, keys, ledger, random: own, history: this.history });
    });
    const startedMs = performance.now();
    // The load runs until the faults have ended, which may be later than the round's nominal end.
    const acted = new AbortController();
    const load = Promise.all(clients.map((client) => client.run(acted.signal)));
    await part.act(signal).finally(() => {
      acted.abort();
      return load;
    });
    this.loadMs += Math.round(performance.now() - startedMs);
    options.onHealing?.();
    const moves = await part.untilMoved();
    const { lost, doubtful } = await view.acceptLoss();
    this.accepted.lostRangesAccepted += lost.length;
    this.accepted.doubtfulRangesAccepted += doubtful.length;
    const { written } = ledger;
    const settleMs = options.settleMs - (moves?.tookMs ?? 0);
    const convergence = await untilConverged(view, written, settleMs);
    const verdict = await verify(view, ledger);
    ends.push({ moves, convergence, verdict, keysChecked: written.length });
    if (!isLast) await removeKeys(nodes(), written);
  }

  private report(cluster: SoakCluster): SoakReport {
    const { options, ends, counts, failedAct } = this;
    const { n, r, w } = cluster.initialConfig.config;
    const moves = worst(ends.flatMap((end) => end.moves ?? []), ({ settled }) => settled);
    const convergence = worst(ends.map((end) => end.convergence), ({ converged }) => converged);
    const verdict: Verdict = {
      lost: ends.flatMap((end) => end.verdict.lost),
      surfaced: ends.flatMap((end) => end.verdict.surfaced),
      strangers: ends.flatMap((end) => end.verdict.strangers),
      siblingsMost: Math.max(...ends.map((end) => end.verdict.siblingsMost)),
    };
    return {
      cluster: cluster.id,
      nodes: cluster.nodes.length,
      n,
      r,
      w,
      clients: options.clients,
      seed: options.seed,
      rounds: ends.length,
      loadMs: this.loadMs,
      acts: this.acts,
      operations: counts,
      availability: this.availability,
      falseSuspicions: this.watches.reduce((sum, { count }) => sum + count, 0),
      moves: moves ?? null,
      convergence: convergence as Convergence,
      ...this.accepted,
      keysChecked: ends.reduce((sum, end) => sum + end.keysChecked, 0),
      verdict,
      failedAct,
      ok: failedAct === null && counts.acknowledged > 0 && moves?.settled !== false &&
        convergence?.converged === true && verdict.lost.length === 0 &&
        verdict.surfaced.length === 0 && verdict.strangers.length === 0,
    };
  }
}

/**
 * Returns the slowest of the results that failed, or else the slowest of all. Undefined if the list
 * is empty.
 */
function worst<T extends { readonly tookMs: number }>(
  all: readonly T[],
  isGood: (one: T) => boolean,
): T | undefined {
  const bad = all.filter((one) => !isGood(one));
  return (bad.length > 0 ? bad : all).toSorted((a, b) => b.tookMs - a.tookMs)[0];
}
