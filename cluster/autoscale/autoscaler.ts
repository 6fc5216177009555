/**
 * Runs the autoscaler of `lib/autoscale` on a launched cluster: takes samples of the load, computes
 * the desired size, and changes the membership by plan and commit, as an operator would. The
 * autoscaler stores nothing, so a restarted launcher only has to continue a change that was already
 * committed.
 */
import { decide } from "../../lib/autoscale/decide.ts";
import type { AutoscaleSettings, LiveDecision } from "../../lib/autoscale/live_settings.ts";
import { historyMs, type Policy, policyProblem } from "../../lib/autoscale/policy.ts";
import type { Sample } from "../../lib/autoscale/sample.ts";
import { whilePlansAreOutdated } from "../../lib/client/node_requests.ts";
import type { Member } from "../../lib/dynamo/types/ids.ts";
import { pollDelay } from "../client/cluster_client.ts";
import { LaunchError } from "../launcher/launch_error.ts";
import { LoadSampler } from "./load_sampler.ts";
import type { ChangeRequest } from "../launcher/membership.ts";
import type { RunningCluster } from "../launcher/running_cluster.ts";

export type ScaledCluster = Pick<
  RunningCluster,
  | "initialConfig"
  | "client"
  | "nodes"
  | "transfers"
  | "planChange"
  | "commitChange"
  | "discardChange"
>;

const SAMPLE_MS = 1_000;
/**
 * The limit on samples kept. A policy with a long history is sampled less often, because each
 * decision reads all samples.
 */
const SAMPLES_MAX = 3_600;
/**
 * After a failed membership change, the autoscaler makes no decision for this long, as each attempt
 * may start a process.
 */
const RETRY_MS = 10_000;

export class Autoscaler {
  private readonly policy: Policy;
  private readonly samples: Sample[] = [];
  private readonly stopping = new AbortController();
  private readonly running: Promise<void>;
  private change: Promise<void> | null = null;
  private retryAtMs = 0;
  private lastReported = "";

  /**
   * Starts autoscaling at once. Throws {@link LaunchError} if the settings do not fit the cluster.
   */
  constructor(
    private readonly cluster: ScaledCluster,
    readonly settings: AutoscaleSettings,
    private readonly onDecision: (decision: LiveDecision) => void,
  ) {
    this.policy = { ...settings, n: cluster.initialConfig.config.n };
    const problem = policyProblem(this.policy);
    if (problem !== null) throw new LaunchError("refused", problem);
    this.running = this.run(new LoadSampler(cluster));
  }

  /**
   * Stops the autoscaler, so that it commits no further change. The cluster completes a change that
   * is already committed.
   */
  async stop(): Promise<void> {
    this.stopping.abort();
    await this.running;
    await this.change;
  }

  private async run(sampler: LoadSampler): Promise<void> {
    const { signal } = this.stopping;
    const keptMs = historyMs(this.policy);
    while (!signal.aborted) {
      try {
        const wasChanging = this.change !== null;
        const { sample, members } = await sampler.sample();
        // A sample without request rates, such as the first, is skipped: it would make the cluster
        // seem idle.
        if (Object.keys(sample.offeredPerSecond).length > 0 && !signal.aborted) {
          this.samples.push(sample);
          while ((this.samples[1]?.atMs ?? Infinity) < sample.atMs - keptMs) this.samples.shift();
          // No decision rests on a sample taken during a membership change, as that sample may show
          // only a part of the change.
          if (!wasChanging && sample.atMs >= this.retryAtMs) this.step(members);
        }
      } catch (error) {
        // An error is only reported, and must not end the launcher: the cluster can serve without
        // its autoscaler.
        const nodes = this.cluster.nodes.length;
        this.report(nodes, nodes, `No decision without a sample. ${(error as Error).message}`);
      }
      await pollDelay(signal, Math.max(SAMPLE_MS, keptMs / SAMPLES_MAX)).catch(() => {});
    }
  }

  private step(members: readonly Member[]): void {
    const { wish: desired, reason } = decide(this.samples, this.policy);
    const nodes = members.length;
    this.report(nodes, desired, reason);
    if (desired === nodes || this.settings.dryRun) return;
    // The change is not awaited, so that sampling continues and the history has no gap.
    this.change = (desired > nodes ? this.grow(members, desired) : this.shrink(members))
      .catch((error: Error) => {
        this.retryAtMs = performance.now() + RETRY_MS;
        const size = this.cluster.nodes.length;
        this.report(size, size, `The change to ${desired} nodes failed. ${error.message}`);
      })
      .finally(() => this.change = null);
  }

  /**
   * Adds nodes up to the desired size, each in the smallest zone. Each join is committed without
   * waiting for the transfers of the previous join.
   */
  private async grow(members: readonly Member[], desired: number): Promise<void> {
    const zones = members.map(({ zone }) => zone);
    while (zones.length < desired && !this.stopping.signal.aborted) {
      const [zone] = zones.toSorted((a, b) => countOf(zones, a) - countOf(zones, b));
      await this.planAndCommit({ kind: "add", zone });
      zones.push(zone);
    }
  }

  /**
   * Removes one node: of the members that this launcher runs, the newest in the largest zone, as
   * clients are more likely to know the older nodes.
   */
  private async shrink(members: readonly Member[]): Promise<void> {
    const zones = members.map(({ zone }) => zone);
    const newest = this.cluster.nodes.filter(({ state }) => state === "running")
      .flatMap((node) => members.filter(({ id }) => id === node.id))
      .toSorted((a, b) => countOf(zones, a.zone) - countOf(zones, b.zone)).at(-1);
    if (newest === undefined) throw new LaunchError("unfit", "No member was started here");
    await this.planAndCommit({ kind: "remove", node: newest.id });
  }

  private planAndCommit(request: ChangeRequest): Promise<void> {
    return whilePlansAreOutdated(async () => {
      const { planId, act } = await this.cluster.planChange(request);
      // A plan to "remove" instead of "leave" is discarded: the node has died since the sample, and
      // the plan would give up its data.
      if (this.stopping.signal.aborted || act === "remove") {
        await this.cluster.discardChange(planId);
      } else await this.cluster.commitChange(planId);
    });
  }

  /** Reports a decision, unless it differs from the previous decision only in its percentages. */
  private report(nodes: number, desired: number, reason: string): void {
    const withoutFigures = reason.replaceAll(/\d+%/g, "");
    if (withoutFigures === this.lastReported || this.stopping.signal.aborted) return;
    this.lastReported = withoutFigures;
    this.onDecision({ at: Date.now(), nodes, wish: desired, reason, dryRun: this.settings.dryRun });
  }
}

function countOf<T>(items: readonly T[], item: T): number {
  return items.filter((each) => each === item).length;
}
