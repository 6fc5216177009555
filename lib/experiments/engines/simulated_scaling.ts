/**
 * Runs the autoscaler on a simulated cluster. It reads the same counters that a real node has, and
 * resizes the cluster as an operator would. To grow, it starts machines and commits their joins. To
 * shrink, it lets one node leave and then switches its machine off.
 */
import { decide, type Decision } from "../../autoscale/decide.ts";
import { LoadCounter } from "../../autoscale/load_counter.ts";
import { historyMs, type Policy } from "../../autoscale/policy.ts";
import { type NodeReport, type Sample, Sampler } from "../../autoscale/sample.ts";
import { sum } from "../../stats/totals.ts";
import type { SimulatedCluster, Steps } from "./simulated_cluster.ts";

/** The state of the cluster, and the autoscaler's decision, at the time of one sample. */
export interface Moment {
  readonly atMs: number;
  readonly offeredPerSecond: number;
  readonly members: number;
  /** The number of machines that cost money. Nodes that are joining, leaving or down count too. */
  readonly machines: number;
  readonly sample: Sample;
  /**
   * The autoscaler's decision on this sample. Null if the cluster has a fixed size, if the first
   * load window is not full yet, or while a change is being committed.
   */
  readonly decision: Decision | null;
}

/** The interval at which the scaler checks whether a change is committed and known to all nodes. */
const COMMIT_POLL_MS = 50;

export class SimulatedScaler {
  readonly moments: Moment[] = [];
  private samples: Sample[] = [];
  private readonly counters = new Map<string, LoadCounter>();
  private readonly sampler = new Sampler();
  private isChanging = false;

  /** With a null policy, the scaler samples the cluster but never resizes it. */
  constructor(private readonly cluster: SimulatedCluster, private readonly policy: Policy | null) {
    cluster.simulation.tracer = {
      stepped: (node, event) => {
        if (event.kind === "peer") this.counterOf(node).onPeer(event.request);
      },
    };
  }

  /** Counts a client's request as offered load, whether or not it will be served. */
  offer(node: string, key: string): void {
    this.counterOf(node).onClient(key, this.cluster.primaries(key).includes(node));
  }

  private counterOf(node: string): LoadCounter {
    if (!this.counters.has(node)) this.counters.set(node, new LoadCounter());
    return this.counters.get(node) as LoadCounter;
  }

  /**
   * Takes `count` samples, `intervalMs` apart, and resizes the cluster whenever the policy asks for
   * it.
   */
  *run(count: number, intervalMs: number): Steps<void> {
    const { cluster, policy } = this;
    this.sample();
    for (let i = 0; i < count; i++) {
      yield* cluster.sleep(intervalMs);
      const sample = this.sample();
      const { atMs, members } = sample;
      const sinceMs = atMs - intervalMs - (policy === null ? 0 : historyMs(policy));
      this.samples = [...this.samples.filter((old) => old.atMs >= sinceMs), sample];
      // No decision is made until a whole load window is sampled, because the first samples alone
      // are too noisy.
      const isWatching = policy === null || (i + 1) * intervalMs < policy.loadWindowMs;
      const decision = isWatching || this.isChanging ? null : decide(this.samples, policy);
      this.moments.push({
        atMs,
        offeredPerSecond: sum(Object.values(sample.offeredPerSecond)),
        members: members.length,
        machines: members.length + sample.leaving.length,
        sample,
        decision,
      });
      const change = (decision?.wish ?? members.length) - members.length;
      if (change !== 0) cluster.spawn(this.change(members, change));
    }
  }

  private get running() {
    return this.cluster.simulation.machines.flatMap(({ id, boot, replica }) =>
      replica === null ? [] : [{ id, boot, replica }]
    );
  }

  /** True if all running nodes know the same members and tokens. */
  private get isAgreed(): boolean {
    return new Set(this.running.map(({ replica }) => replica.membership.planVersion)).size === 1;
  }

  private sample(): Sample {
    const { cluster: { simulation, nowMs }, running } = this;
    const isMember = (id: string) => {
      const own = running.filter((each) => each.id === id);
      return (own.length > 0 ? own : running).some(({ replica }) =>
        replica.membership.memberStatus(id) === "member"
      );
    };
    const members = simulation.machines.map(({ id }) => id).filter(isMember);
    const reports = new Map(running.map(({ id, boot, replica }): [string, NodeReport] => {
      const { offered, asReplica, hotKey } = this.counterOf(id);
      const { isReady: ready, recovery } = replica;
      const requests = { offered, asReplica };
      return [id, {
        ...replica.stats(),
        pid: boot,
        uptimeMs: nowMs,
        ready,
        recovery,
        requests,
        hotKey,
      }];
    }));
    const [steps = []] = running.map(({ replica }) => replica.ring.steps)
      .sort((a, b) => b.length - a.length);
    return this.sampler.take({
      atMs: nowMs,
      members,
      leaving: running.map(({ id }) => id).filter((id) => !members.includes(id)),
      receivers: steps.map(({ receiver }) => receiver),
      reports,
    });
  }

  /**
   * Commits one leave if `by` is negative, or else `by` joins, one after another. The transfers of
   * the joins run at the same time.
   */
  private *change(members: readonly string[], by: number): Steps<void> {
    const { cluster, cluster: { simulation } } = this;
    this.isChanging = true;
    const spares = simulation.machines.filter(({ id, isUp }) => !isUp && !members.includes(id));
    for (const node of by < 0 ? members.slice(-1) : spares.slice(0, by).map(({ id }) => id)) {
      // Wait until all nodes agree. A member that has just joined may not know yet that the next
      // node was once a member, and would commit a join that the older entry overrules.
      while (!this.isAgreed) yield* cluster.sleep(COMMIT_POLL_MS);
      const atMs = cluster.nowMs;
      simulation.inject(
        by < 0 ? { kind: "leave", atMs, node, ends: true } : { kind: "join", atMs, node },
      );
      while (!simulation.orders.isIdle) yield* cluster.sleep(COMMIT_POLL_MS);
    }
    while (!this.isAgreed) yield* cluster.sleep(COMMIT_POLL_MS);
    this.isChanging = false;
  }
}
