/**
 * Decides whether this node's data is complete, and what it still lacks. `recovery_driver.ts` asks
 * the peers and copies the data.
 *
 * With R + W > N, a replica that has lost acknowledged writes and answers "absent" makes them
 * disappear. So a member answers reads only while its disk is known to be the one that it was last
 * seen with:
 *
 * - *Replaced*: the membership knows the member with another data directory. The initial
 *   configuration and every join record the member's directory, so a new cluster serves at once,
 *   and an empty directory in a member's place is recognised without asking a peer.
 * - *Restored*: the directory is the member's, but older than a peer remembers it (`lives.ts`).
 *   Until a peer has confirmed that it is not, it answers no read either.
 *
 * In both cases the node recovers: it copies each of its ranges from *every* other owner, and
 * answers no read of the range until then. An owner that cannot be reached may hold the only other
 * copy of something, so the range waits until it is back or removed.
 */
import type { Interval } from "../ring/ownership.ts";
import type { Position } from "../ring/position.ts";
import type { Ring } from "../ring/ring.ts";
import { type Boot, type RecoveryCause, wasUsed } from "../types/boot.ts";
import type { Micros, NodeId } from "../types/ids.ts";

/**
 * What the node knows of its disk:
 *
 * - `unconfirmed`: the node has restarted, and a peer may remember a later life of it.
 * - `confirmed`: peers know no later life, or the node was never a member before.
 * - `replaced`, `restored`: data is missing, and the node copies it from the other owners.
 * - `caught-up`: the missing data has been copied, so what peers remember no longer matters.
 */
type DiskStatus = "unconfirmed" | "confirmed" | RecoveryCause | "caught-up";

const NEXT_STATUSES: Readonly<Record<DiskStatus, readonly DiskStatus[]>> = {
  "unconfirmed": ["confirmed", "replaced", "restored"],
  "confirmed": ["replaced", "restored"],
  "replaced": ["caught-up"],
  "restored": ["caught-up"],
  "caught-up": [],
};

/**
 * The first round of questions to the peers after a start. Clients wait until it has ended.
 *
 * - `asking`: peers have until `endsAt` to answer.
 * - `awaiting-moves`: fences may also be lost, and no peer has reported a moved range yet.
 * - `alone`: the round ended without an answer, and none has arrived since.
 * - `over`: the round has ended otherwise, or none was needed.
 */
type FirstRound =
  | { readonly status: "asking" | "awaiting-moves"; readonly endsAt: Micros }
  | { readonly status: "alone" | "over" };

type RoundEvent =
  | { readonly kind: "begin"; readonly endsAt: Micros }
  | { readonly kind: "expect-moves" | "expect-none" | "answer" | "end" | "end-unanswered" };

function nextRound(round: FirstRound, event: RoundEvent): FirstRound {
  if (event.kind === "begin") return { status: "asking", endsAt: event.endsAt };
  if (!("endsAt" in round)) return event.kind === "answer" ? { status: "over" } : round;
  switch (event.kind) {
    case "expect-moves":
      return { ...round, status: "awaiting-moves" };
    case "expect-none":
      return { ...round, status: "asking" };
    case "answer":
      return round;
    case "end":
      return { status: "over" };
    case "end-unanswered":
      return { status: "alone" };
  }
}

/**
 * What peers have told the node since its start: their view of the `membership`, and that they
 * remember this `disk` and no later one. Either can arrive first, in any status.
 */
type PeerReport = "membership" | "disk";

export class RecoveryCore {
  private disk: DiskStatus;
  private round: FirstRound = { status: "over" };
  private readonly reports = new Set<PeerReport>();
  /**
   * True from the loss of a disk until the membership has the node's first new epoch. The node may
   * have forgotten registers that it advanced, so it advances no other. `Registration` ends this.
   */
  isRefilled: boolean;
  /** These peers have this node's present entry of the membership on their disks. */
  readonly knownBy = new Set<NodeId>();
  /** Maps the start of each incomplete range to the owners that are still to be copied from. */
  private readonly lacking = new Map<Position, Set<NodeId>>();

  /** A member's disk may also have been copied during its first start, before it had a condition. */
  constructor(private readonly self: NodeId, boot: Boot, isMember = false) {
    this.isRefilled = boot.refilled === true;
    const mayBeBackup = wasUsed(boot) || (isMember && boot.previous !== undefined);
    this.disk = mayBeBackup ? "unconfirmed" : "confirmed";
  }

  /** Moves the disk to the status, unless `NEXT_STATUSES` has no such step. */
  advance(status: DiskStatus): void {
    if (this.mayBecome(status)) this.disk = status;
  }

  mayBecome(status: DiskStatus): boolean {
    return NEXT_STATUSES[this.disk].includes(status);
  }

  onRound(event: RoundEvent): void {
    this.round = nextRound(this.round, event);
  }

  onReport(report: PeerReport): void {
    this.reports.add(report);
  }

  hasReport(report: PeerReport): boolean {
    return this.reports.has(report);
  }

  /** Says why data is missing; null if none is known to be. */
  get cause(): RecoveryCause | null {
    return this.disk === "replaced" || this.disk === "restored" ? this.disk : null;
  }

  /** True if the disk is the one that the node was last seen with, or has been filled again. */
  get isConfirmed(): boolean {
    return this.disk === "confirmed" || this.disk === "caught-up";
  }

  /** The first round ends at this time at the latest; null if no round is open. */
  get roundEndsAt(): Micros | null {
    return "endsAt" in this.round ? this.round.endsAt : null;
  }

  get awaitsMoves(): boolean {
    return this.round.status === "awaiting-moves";
  }

  /**
   * True if the node can know which ranges it owns. After a restart its disk may be an older one,
   * which lacks fences that were promised since.
   */
  get knowsItsRanges(): boolean {
    if (this.awaitsMoves) return false;
    return this.isConfirmed || this.hasReport("membership") || this.isAlone;
  }

  /**
   * True if the node may answer a read alone from a disk that no peer has confirmed. With all peers
   * out of reach it goes on serving R = 1, which promises little anyway.
   */
  mayAnswerAlone(start: Position): boolean {
    return this.isAlone && !this.lacking.has(start);
  }

  private get isAlone(): boolean {
    return this.round.status === "alone" && this.cause === null;
  }

  /** True if the data of all owned ranges is complete. */
  get isOver(): boolean {
    return this.isTrusted && this.lacking.size === 0;
  }

  /** True if the data of the range that starts there is complete. */
  isComplete(start: Position): boolean {
    return this.isTrusted && !this.lacking.has(start);
  }

  /** True if the node knows which ranges lack something. */
  private get isTrusted(): boolean {
    return this.cause === null ? this.isConfirmed : this.hasReport("membership");
  }

  /** True if something is known to be missing. */
  get isFilling(): boolean {
    return this.cause !== null || this.lacking.size > 0;
  }

  get rangesLeft(): number {
    return this.lacking.size;
  }

  /** Returns the start of each incomplete range and the owners to copy from, in order. */
  entries(): [Position, NodeId[]][] {
    return [...this.lacking].map(([start, owners]) => [start, [...owners]]);
  }

  /** Returns the owners from which something still has to be copied, sorted. */
  waitingFor(): NodeId[] {
    return [...new Set([...this.lacking.values()].flatMap((owners) => [...owners]))].toSorted();
  }

  begin(cause: RecoveryCause, ring: Ring, isGone: (node: NodeId) => boolean): void {
    this.advance(cause);
    this.isRefilled = true;
    for (const range of ring.rangesOf(this.self)) {
      this.distrust(ring.range(range).start, ring.primaries(range), isGone);
    }
  }

  /**
   * The disk may lack whatever any of these owners holds of the range. A removed owner's data is
   * lost.
   */
  private distrust(
    start: Position,
    owners: Iterable<NodeId>,
    isGone: (node: NodeId) => boolean,
  ): void {
    const others = [...owners].filter((owner) => owner !== this.self && !isGone(owner));
    if (others.length > 0) this.lacking.set(start, new Set(others));
  }

  /**
   * Ranges have changed owners, were cut or were joined. An incomplete range is copied from the start,
   * because a new owner may hold more than the one before it. Only a range with the same owners that is
   * as before, or a part of it, keeps what was copied. What this node has taken over (`isFilled`) is
   * complete; what it owns in any other way lacks everything. During a refill, or if it was never complete
   * here, a range is also copied from a new owner: the ring may have been out of date until then.
   */
  onRing(
    before: Ring,
    after: Ring,
    isFilled: (part: Interval) => boolean,
    isGone: (node: NodeId) => boolean,
    wasNeverComplete: (start: Position) => boolean,
  ): void {
    const lacked = new Map(this.lacking);
    this.lacking.clear();
    for (const range of after.rangesOf(this.self)) {
      const owners = after.primaries(range);
      const place = after.range(range);
      const parts = before.partsOf(place)
        .map((part) => ({ part, former: before.rangeAt(part.start) }));
      const isLacking = parts.some(({ part, former }) =>
        before.primaries(former).includes(this.self)
          ? lacked.has(before.range(former).start) ||
            ((this.cause !== null || wasNeverComplete(place.start)) &&
              owners.some((id) => !before.primaries(former).includes(id)))
          : !isFilled(part)
      );
      if (!isLacking) continue;
      const isOnlyCut = parts.length === 1 &&
        parts.every(({ former }) => before.primaries(former).join() === owners.join());
      const left = parts.flatMap(({ former }) => [...lacked.get(before.range(former).start) ?? []]);
      this.distrust(place.start, isOnlyCut ? left : owners, isGone);
    }
  }

  /** Everything that the owner held of the range is on this disk. */
  onMerged(start: Position, owner: NodeId): void {
    const owners = this.lacking.get(start);
    owners?.delete(owner);
    if (owners?.size === 0) this.lacking.delete(start);
  }

  /** Copying from the owner failed: the others are tried first. */
  onFailed(start: Position, owner: NodeId): void {
    const owners = this.lacking.get(start);
    if (owners === undefined || !owners.delete(owner)) return;
    this.lacking.delete(start);
    this.lacking.set(start, owners.add(owner));
  }
}
