/**
 * Helps an operator see what a restore from snapshots has merged. It records on the disk when the
 * node last ran, and logs each restore. It warns if the snapshots were taken far apart, or if the
 * name of a restore is used again. `lib/dynamo/recovery/restore.ts` collects the times of all
 * disks, and keeps them with the membership.
 */
import { hasName, timelineOf } from "../../lib/dynamo/membership/membership_state.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import { type Boot, ROLLED_BACK, SETTLED } from "../../lib/dynamo/types/boot.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import {
  apartMsMax,
  apartWarnings,
  describeRestore,
  isChecked,
  isRecent,
  reportOf,
  restoreAgain,
  type RestoreReport,
  reuseWarning,
} from "../../lib/health/restores.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { commandLine } from "../../lib/text/command.ts";
import type { RecordStore } from "../storage/storage.ts";
import type { NodeLog } from "../system/log.ts";
import { waitAtMost } from "../system/wait_at_most.ts";
import type { Host } from "./host.ts";

/**
 * The parts of the node that `RestoreWatch` uses. Their values can change, so they are read at each
 * use.
 */
interface WatchedNode {
  readonly boot: Boot;
  readonly config: ClusterConfig;
  readonly replica: Replica;
  readonly host: Pick<Host, "observe">;
  readonly store: Pick<RecordStore, "lastRun" | "saveLastRun" | "stats">;
  readonly storageFailure: string | null;
  readonly uptimeMs: number;
}

const RECORD_MS_MAX = 60_000;
/**
 * The node records its time this many times within the span by which snapshots may differ without a
 * warning. The time in a running node's snapshot lags by up to one interval, and that lag alone
 * must not cause the warning.
 */
const RECORDS_PER_LIMIT = 4;
/** How long a stopping node waits for its last run to be recorded, in milliseconds. */
const STOP_MS = 500;
/**
 * A member that has not answered this long after the start is assumed to be down, and not in the
 * middle of a restore.
 */
const GATHER_MS = 600_000;

export class RestoreWatch {
  /**
   * The time at which the node noticed that its `--restored` name, although used before, seems
   * meant as a new restore; undefined if it has not.
   */
  private reusedAtMs: number | undefined;
  /** The node's uptime at which it next records its run on the disk; infinite during that write. */
  private recordAtMs = 0;
  private loggedTimeline = 0;
  private readonly loggedCodes = new Set<string>();

  /**
   * Must be created before the node's replica takes its first step, so that no observation is
   * missed.
   */
  constructor(
    private readonly node: WatchedNode,
    private readonly log?: Pick<NodeLog, "info" | "warn">,
  ) {
    const { boot: { restored, membership, condition }, host, replica, store: { lastRun } } = node;
    const state = membership?.state;
    if (restored === undefined || !hasName(state, restored) || replica.restoring !== null) return;
    log?.info(
      `--restored ${restored} has no effect, as the cluster has been through that restore. To ` +
        "restore again, give a new name",
    );
    // Tell a reused name from a flag that was merely left set. A flag that was left set has the
    // value with which the disk last ran or, if the disk has not run since its last restore, the
    // name of that restore.
    const run = lastRun?.timeline === timelineOf(state) ? lastRun : undefined;
    const earlier = run === undefined ? state?.restored?.names.at(-1) : run.restored;
    this.reusedAtMs = earlier === restored ? run?.reusedAtMs : Date.now();
    // Watch for a rollback only on a settled disk. An interrupted recovery resumes with the same
    // cause, which then says nothing about the disk's age.
    if (condition !== SETTLED || membership?.replaced !== undefined) return;
    host.observe((seen) => {
      if (seen.type === "recovering" && seen.cause === ROLLED_BACK) this.onRolledBack();
    });
  }

  /**
   * Called when peers have shown that the node started on an older copy of its disk. If the node
   * has `--restored`, this notes the time, for the warning that the restore's name was used before.
   */
  onRolledBack(): void {
    if (this.node.boot.restored !== undefined) this.reusedAtMs = Date.now();
  }

  /** The report of the last restore that the disk knows of; undefined if there was none. */
  get report(): RestoreReport | undefined {
    const { restored } = this.node.replica.membership;
    return restored && reportOf(restored);
  }

  get warnings(): Warning[] {
    const { report, reusedAtMs, node: { boot: { restored = "" }, config, replica } } = this;
    if (report === undefined || replica.restoring !== null) return [];
    const nowMs = Date.now();
    const isReused = reusedAtMs !== undefined && isRecent(reusedAtMs, nowMs) &&
      hasName(replica.membership, restored);
    return [...apartWarnings(report, config, nowMs), ...isReused ? [reuseWarning(restored)] : []];
  }

  async poll(): Promise<void> {
    this.logChanges();
    if (this.node.uptimeMs >= this.recordAtMs) await this.record();
  }

  /** Records the time of the stop on the disk. If the disk hangs, it keeps its earlier time. */
  async close(): Promise<void> {
    await waitAtMost(STOP_MS, this.record());
  }

  private logChanges(): void {
    const { log, loggedCodes, node: { boot, replica } } = this;
    const { timeline } = replica.membership;
    if (timeline === 0 || replica.restoring !== null) return;
    const report = timeline === this.loggedTimeline ? undefined : this.report;
    this.loggedTimeline = timeline;
    if (report !== undefined) {
      const isNew = timeline !== timelineOf(boot.membership?.state);
      const level = isNew && !isChecked(report) ? "warn" : "info";
      log?.[level](describeRestore(report).join(" "), { event: "restored" });
    }
    for (const { code, text } of this.warnings.filter(({ code }) => !loggedCodes.has(code))) {
      loggedCodes.add(code);
      const event = code === "restore-apart" ? code : "restore-name-used";
      const at = event === "restore-apart" ? this.report?.at : undefined;
      const step = restoreAgain((words) => `'${commandLine(`admin ${words}`)}'`, at);
      log?.warn(`${text}. ${step}`, { event });
    }
  }

  /**
   * True if the node may record that it has run on this disk. While the disk is still the unchanged
   * snapshot, as during the wait for a restore, it must keep the snapshot's time. A start that
   * lacks `--restored` by mistake looks like any other start. So the node has run only once it has
   * stored a record, or once all members are running with it.
   */
  private get hasRun(): boolean {
    const { replica, store, uptimeMs } = this.node;
    if (replica.diskSuspicion !== null) return false;
    const isGathered = !replica.awaitsPeers || uptimeMs > GATHER_MS;
    return (isGathered && replica.recovery.status === "settled") || store.stats().writes > 0;
  }

  private async record(): Promise<void> {
    const { node, reusedAtMs } = this;
    if (node.storageFailure !== null || !this.hasRun) return;
    this.recordAtMs = Infinity;
    await node.store.saveLastRun?.({
      atMs: Date.now(),
      timeline: node.replica.membership.timeline,
      restored: node.boot.restored ?? null,
      ...reusedAtMs !== undefined && { reusedAtMs },
    });
    const intervalMs = Math.min(RECORD_MS_MAX, apartMsMax(node.config) / RECORDS_PER_LIMIT);
    this.recordAtMs = node.uptimeMs + intervalMs;
  }
}
