/**
 * Starts and stops the autoscaler of one of the dashboard's clusters, and keeps its latest
 * decisions.
 */
import type { AutoscaleView } from "../../contract/api.ts";
import type { AutoscaleSettings, LiveDecision } from "../../lib/autoscale/live_settings.ts";
import { Autoscaler, type ScaledCluster } from "../../cluster/autoscale/autoscaler.ts";

const DECISIONS_MAX = 100;

export class Autoscaling {
  #autoscaler: Autoscaler | null = null;
  #decisions: readonly LiveDecision[] = [];

  constructor(private readonly publish: (view: AutoscaleView) => void) {}

  get view(): AutoscaleView {
    return { settings: this.#autoscaler?.settings ?? null, decisions: this.#decisions };
  }

  /**
   * Starts an autoscaler in place of the running one. For bad settings it throws `LaunchError`, and
   * the old autoscaler keeps running.
   */
  start(cluster: ScaledCluster, settings: AutoscaleSettings): Promise<void> {
    const record = (decision: LiveDecision) => {
      this.#decisions = [...this.#decisions, decision].slice(-DECISIONS_MAX);
      this.publish(this.view);
    };
    return this.#replace(new Autoscaler(cluster, settings, record));
  }

  stop(): Promise<void> {
    return this.#replace(null);
  }

  async #replace(next: Autoscaler | null): Promise<void> {
    const stopped = this.#autoscaler?.stop();
    this.#autoscaler = next;
    this.publish(this.view);
    await stopped;
  }
}
