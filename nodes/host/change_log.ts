/**
 * Logs the changes of a running node's state: its disk, recovery, lost ranges, members and
 * transfers. It compares states instead of reporting each failure, so a change gets one line
 * however many requests it affects. `peer_contacts.ts` logs the changes that concern peers.
 */
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import { oneSideStep, otherSideCause } from "../../lib/health/restores.ts";
import { formatSeconds } from "../../lib/text/format.ts";
import type { NodeLog } from "../system/log.ts";
import { siblingWarnings, twinWarnings } from "./fitness.ts";
import { lossWarnings, ownLosses } from "./loss.ts";
import type { NodeService } from "./node_service.ts";

/**
 * How often the node's state is polled. Some changes cause no event, such as a full disk having
 * room again.
 */
const POLL_MS = 500;
/**
 * A failing disk must work for this long before its recovery is logged, because a nearly full disk
 * alternates between taking and refusing writes.
 */
const STEADY_MS = 2_000;
/**
 * A node's wait for its peers is logged only after this time, because every start waits briefly.
 */
const UNCONFIRMED_MS = 5_000;
/**
 * An intermittent condition, such as many siblings or failing disk accesses, is considered over
 * after this long without it.
 */
const PAUSE_MS = 60_000;

/**
 * The log texts for lost ranges and for ranges in doubt. `code` selects the warning, `over` is
 * logged when the condition ends, and `why` explains the end unless the loss was accepted at this
 * node.
 */
const LOSSES = [{
  condition: "loss",
  codes: ["ranges-lost"],
  over: "no range of the node is lost",
  why: "it has copied them from a complete disk, or has handed them over, or the loss was " +
    "accepted at another member",
}, {
  condition: "doubt",
  codes: ["ranges-in-doubt", "loss-possible"],
  over: "no range is in doubt, and no disk is missing",
  why: "enough disks are back, or the loss was accepted at another member",
}] as const;

const RECOVERY_CAUSES = {
  replaced: "the disk is new or was replaced",
  restored: "the disk is an older copy, or its recovery was interrupted",
};
const MEMBER_TEXTS: Readonly<Record<MemberStatus, string>> = {
  member: "is a member",
  leaving: "is leaving the cluster",
  left: "has left the cluster",
  removed: "was removed from the cluster",
};

const SUSPECT_DISK_ADVICE =
  "The node serves nothing until the other owners of its ranges have said whether " +
  "they can refill it. If they stay down, start it on a later disk, or move this one aside. If all disks " +
  "are snapshots, start every node with --restored and a new name";

const RESTORE_FLAG_ADVICE = "If the members are not being restored, start it without the flag";

type Condition =
  | "storage"
  | "recovery"
  | "loss"
  | "doubt"
  | "unconfirmed"
  | "outdated"
  | "restore"
  | "restore-missed"
  | "restore-mixed"
  | "transfers"
  | "siblings"
  | "twins";

export class ChangeLog {
  /** The start time of each condition whose beginning was logged and that has not ended. */
  private readonly since = new Map<Condition, number>();
  /**
   * The last line about each member: the one logged last, or the one that was true at the start.
   */
  private readonly members = new Map<NodeId, string>();
  private readonly timer = setInterval(() => this.poll(), POLL_MS);
  private storageFailedAt = -Infinity;
  private storageCode = "";
  private crowdedAt = -Infinity;
  private accessFailedAt = -Infinity;
  /** The ranges and keys that this node has received in the current transfers. */
  private taken = { ranges: 0, keys: 0 };
  /**
   * The numbers of lost ranges (`loss`) and of missing disks (`doubt`) that the log has reported.
   */
  private readonly loggedCounts = { loss: 0, doubt: 0 };

  /**
   * Must be created before the node's replica takes its first step, so that no observation is
   * missed.
   */
  constructor(private readonly node: NodeService, private readonly log: NodeLog) {
    Deno.unrefTimer(Number(this.timer));
    this.checkMembers(false);
    node.host.observe((observation) => this.observe(observation));
    node.onMembership(() => {
      this.checkMembers(true);
      this.checkTransfers();
    });
  }

  close(): void {
    clearInterval(this.timer);
  }

  private observe(observation: Observation): void {
    const { log } = this;
    switch (observation.type) {
      case "storage-failed":
        return this.onAccessFailed(observation.reason);
      case "recovering":
        return this.begin(
          "recovery",
          `recovery has begun, as ${RECOVERY_CAUSES[observation.cause]}: the node copies its ` +
            "keys from peers, and reads do not use its disk for them until then",
        );
      case "caught-up": {
        const lacking = this.node.replica.recovery.neverComplete?.length ?? 0;
        const but = lacking === 0
          ? ""
          : `, but no peer had all the data of ${lacking} of its ranges`;
        return this.end(
          "recovery",
          `recovery has ended with ${this.node.store.count()} keys${but}`,
        );
      }
      case "loss-accepted":
        log.warn(`an operator has accepted the loss of ${observation.ranges} ranges`, {
          event: "loss-accepted",
        });
        return this.checkLosses("the loss was accepted");
      case "range-taken":
        this.taken.ranges++;
        this.taken.keys += observation.keys;
        return;
      case "recovered": {
        const record = `the damaged record of '${observation.key}'`;
        return observation.isLost
          ? log.error(`${record} is lost: no other replica has it`, { event: "record-lost" })
          : log.info(`${record} is repaired`, { event: "record-repaired" });
      }
      case "old-directory":
        return log.error(
          "the node was removed with this disk, and takes part in nothing: start it with an empty one",
          { event: "old-directory" },
        );
    }
  }

  private poll(): void {
    const { replica, uptimeMs } = this.node;
    this.checkStorage();
    this.checkTransfers();
    this.checkLosses();
    if (this.checkRestore()) return;
    const { status, waitingFor } = replica.recovery;
    if (replica.diskSuspicion !== null) {
      // The disk seems outdated. Wait before logging that: usually the other owners answer at once,
      // and the node then restarts itself and logs why.
      if (uptimeMs > UNCONFIRMED_MS) {
        this.begin("outdated", `${replica.diskSuspicion}. ${SUSPECT_DISK_ADVICE}`);
      }
    } else if (status === "settled") {
      this.end("unconfirmed", "the disk is confirmed, and reads use it");
    } else if (status === "unconfirmed" && uptimeMs > UNCONFIRMED_MS) {
      const peers = waitingFor.join(", ");
      this.begin("unconfirmed", `reads do not use the disk yet: the node waits for ${peers}`);
    }
    const { crowdedKeys, twinKeys } = replica.stats();
    const [twins] = twinWarnings(twinKeys, true);
    if (twins === undefined) this.end("twins", "no key has two versions under one dot any more");
    else this.begin("twins", twins.text);
    const [crowded] = siblingWarnings(this.node.config, crowdedKeys, true);
    if (crowded !== undefined) {
      this.crowdedAt = uptimeMs;
      this.begin("siblings", crowded.text);
    } else if (uptimeMs - this.crowdedAt >= PAUSE_MS) {
      this.end("siblings", "no key has had many siblings for a minute");
    }
  }

  /** Logs the progress of a restore from snapshots. Returns true while the node waits for one. */
  private checkRestore(): boolean {
    const { diskSuspicion, missedRestore, recovery: { otherSide }, restoring } = this.node.replica;
    if (missedRestore !== null) {
      const message =
        `members wait for this node to come with --restored ${missedRestore}. If its ` +
        "disk is one of those snapshots, start it again with that flag";
      this.begin("restore-missed", message, "error");
    }
    if (restoring === null) this.end("restore", "the wait for the restore is over");
    else this.begin("restore", `${diskSuspicion}. ${RESTORE_FLAG_ADVICE}`);
    if (restoring !== null && otherSide !== undefined) {
      const message = `${otherSideCause(otherSide)}. ${oneSideStep(restoring)}`;
      this.begin("restore-mixed", message, "error");
    }
    return restoring !== null;
  }

  /**
   * Logs lost ranges and ranges in doubt. Recovery and transfers find lost ranges one by one, so
   * one line is logged at the first and another when the count is final. A node cannot know when
   * the others have found all ranges in doubt, so for those it counts the missing disks instead.
   */
  private checkLosses(whyOver?: string): void {
    const { node: { replica }, loggedCounts } = this;
    const losses = ownLosses(replica);
    const isFinal = replica.recovery.status === "settled" && replica.ring.steps.length === 0;
    const counts = { loss: losses.lost.starts.length, doubt: losses.missing.length };
    for (const { condition, codes, over, why } of LOSSES) {
      const count = counts[condition];
      const isNews = count > loggedCounts[condition] && (isFinal || loggedCounts[condition] === 0);
      if (isNews || count < loggedCounts[condition]) loggedCounts[condition] = count;
      if (count === 0) this.end(condition, `${over}: ${whyOver ?? why}`);
      if (!isNews) continue;
      if (!this.since.has(condition)) this.since.set(condition, performance.now());
      for (
        const { text } of lossWarnings(losses).filter(({ code }) =>
          codes.some((each) => each === code)
        )
      ) {
        this.log.error(text, { event: `${condition}-began` });
      }
    }
  }

  private checkStorage(): void {
    const [failure] = this.node.storageWarnings;
    if (failure !== undefined) {
      this.storageFailedAt = performance.now();
      // Log again if the kind of failure changes, as when somebody deletes the store to free a full
      // disk.
      if (failure.code !== this.storageCode) this.since.delete("storage");
      this.storageCode = failure.code;
      this.begin("storage", failure.text, "error");
    } else if (performance.now() - this.storageFailedAt >= STEADY_MS) {
      this.end("storage", "the storage works again");
    }
  }

  private onAccessFailed(reason: string): void {
    this.checkStorage();
    // Skip a damaged record, which the store reports itself, and a failure that is already logged.
    if (this.since.has("storage") || reason.includes(" is damaged: ")) return;
    const isNews = performance.now() - this.accessFailedAt > PAUSE_MS;
    this.accessFailedAt = performance.now();
    if (isNews) this.log.warn(`accesses to the disk fail: ${reason}`, { event: "access-failed" });
  }

  private checkMembers(logsChanges: boolean): void {
    for (const { member: { id, url }, memberStatus } of this.node.membership.entries()) {
      const isMember = memberStatus === "member";
      const news = `'${id}' ${MEMBER_TEXTS[memberStatus]}${isMember ? ` at ${url}` : ""}`;
      if (this.members.get(id) === news) continue;
      this.members.set(id, news);
      // This node's own leave or removal is logged by its command, along with what to do next.
      const isOwnEnd = id === this.node.boot.self && !this.node.membership.isActive(id);
      if (logsChanges && !isOwnEnd) {
        this.log.info(news, { event: "member", member: id, memberStatus });
      }
    }
  }

  private checkTransfers(): void {
    const left = this.node.membership.ring.steps.length;
    if (left > 0) {
      const news = `transfers have begun: ${left} changes of a range's owners are to be made`;
      return this.begin("transfers", news, "info");
    }
    const { ranges, keys } = this.taken;
    const received = ranges === 0 ? "" : `: this node received ${ranges} ranges with ${keys} keys`;
    this.end("transfers", `transfers have ended${received}`);
    this.taken = { ranges: 0, keys: 0 };
  }

  private begin(condition: Condition, message: string, level: keyof NodeLog = "warn"): void {
    if (this.since.has(condition)) return;
    this.since.set(condition, performance.now());
    this.log[level](message, { event: `${condition}-began` });
  }

  private end(
    condition: Exclude<Condition, "outdated" | `restore-${string}`>,
    message: string,
  ): void {
    const since = this.since.get(condition);
    if (since === undefined) return;
    this.since.delete(condition);
    const took = formatSeconds(performance.now() - since);
    this.log.info(`${message} (after ${took})`, { event: `${condition}-ended` });
  }
}
