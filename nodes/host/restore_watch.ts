/**
 * The node's part in telling what a restore merged. It records on the disk when the node last ran,
 * logs each restore, and warns of disks that were far apart and of a name that is used again.
 * `lib/dynamo/recovery/restore.ts` gathers the disks' times, and keeps them with the membership.
 */
import { hasName, timelineOf } from "../../lib/dynamo/membership/membership_state.ts";
import type { Replica } from "../../lib/dynamo/replica.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import {
  accountOf,
  apartMsMax,
  apartWarnings,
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

/** The parts of a node that are watched. They are read again for each use. */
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
/** A running node's snapshot has a time that lags by up to one interval. That must raise no warning. */
const RECORDS_PER_LIMIT = 4;
/** How long a stop waits for its record, in ms. */
const STOP_MS = 500;
/** After this time, a member that has not answered is taken to be down, and not to be restored. */
const GATHER_MS = 600_000;

export class RestoreWatch {
  /** When the node first had a sign that its `--restored` was meant as a new restore. */
  private reusedAtMs: number | undefined;
  /** The node's uptime at which the next record is due; infinite while one is written. */
  private recordAtMs = 0;
  private toldTimeline = 0;
  private readonly toldCodes = new Set<string>();

  /** The node must not have taken its first step. */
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
    // A flag that was merely left set is the one that the disk last ran with. If the disk has not
    // run since its last restore, that is the name of that restore.
    const run = lastRun?.timeline === timelineOf(state) ? lastRun : undefined;
    const earlier = run === undefined ? state?.restored?.names.at(-1) : run.restored;
    this.reusedAtMs = earlier === restored ? run?.reusedAtMs : Date.now();
    // An interrupted recovery also begins again with this cause, and says nothing about the disk.
    if (condition !== "whole" || membership?.replaced !== undefined) return;
    host.observe((seen) => {
      if (seen.type === "recovering" && seen.cause === "restored") this.onOlderDisk();
    });
  }

  /** Peers have shown that the node was started on an older copy of its disk. */
  onOlderDisk(): void {
    if (this.node.boot.restored !== undefined) this.reusedAtMs = Date.now();
  }

  /** The last restore that the disk knows of. */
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

  async look(): Promise<void> {
    this.tell();
    if (this.node.uptimeMs >= this.recordAtMs) await this.record();
  }

  /** Records the time of the stop. A disk that hangs keeps its earlier time. */
  async close(): Promise<void> {
    await waitAtMost(STOP_MS, this.record());
  }

  private tell(): void {
    const { log, toldCodes, node: { boot, replica } } = this;
    const { timeline } = replica.membership;
    if (timeline === 0 || replica.restoring !== null) return;
    const report = timeline === this.toldTimeline ? undefined : this.report;
    this.toldTimeline = timeline;
    if (report !== undefined) {
      const isNew = timeline !== timelineOf(boot.membership?.state);
      const level = isNew && !isChecked(report) ? "warn" : "info";
      log?.[level](accountOf(report).join(" "), { event: "restored" });
    }
    for (const { code, text } of this.warnings.filter(({ code }) => !toldCodes.has(code))) {
      toldCodes.add(code);
      const event = code === "restore-apart" ? code : "restore-name-used";
      const at = event === "restore-apart" ? this.report?.at : undefined;
      const step = restoreAgain((words) => `'${commandLine(`admin ${words}`)}'`, at);
      log?.warn(`${text}. ${step}`, { event });
    }
  }

  /**
   * False while the disk is still the snapshot that it was at the start, and must keep that time.
   * That is so during the wait for a restore. A start that lacks the flag by mistake looks like any
   * other. So each start counts only once the node has stored a record, or all members run with it.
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
