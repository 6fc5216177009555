/**
 * Puts into words which nodes a request's quorum counted, and why the quorums of a write and a
 * later read could miss each other. R + W > N forces them to share a node only if both are drawn
 * from the same N owners. A sloppy quorum also counts stand-ins (SOSP 2007, section 4.6).
 */
import { listed } from "../../text/format.ts";
import type { Operation } from "../workload/history.ts";
import type { Timeline } from "./timeline.ts";

const SLOPPY = "a sloppy quorum also counts stand-ins";

export class QuorumWords {
  constructor(private readonly timeline: Timeline) {}

  /** Lists the nodes that answered a successful request in time, as in "n1 and stand-in n4". */
  counted(operation: Operation): string {
    const owners = this.ownersOf(operation);
    return listed(operation.acks.map((node) => owners.includes(node) ? node : `stand-in ${node}`));
  }

  /**
   * True if the request succeeded, and its owners' answers alone were too few. A read may also have
   * heard from a stand-in without needing it.
   */
  neededStandIns(operation: Operation): boolean {
    const { kind, acks, options: { r, w } } = operation;
    return this.ownersOf(operation).length < Math.min(acks.length, kind === "get" ? r : w);
  }

  /** Explains the stand-ins that a request needed. Returns nothing if it needed none. */
  standIns(operation: Operation): string[] {
    if (!this.neededStandIns(operation)) return [];
    const did = operation.kind === "get" ? "answered" : "stored it";
    // An owner that is unsure of its disk stands in for itself, which is no news to a reader.
    const hints = operation.hints.filter((hint) => hint.holder !== hint.for)
      .map((hint, i) =>
        `${hint.holder}${i === 0 ? " took the write" : ""} as a hint for ${hint.for}`
      );
    return [
      `Too few of the key’s owners ${did} in time, but ${SLOPPY}.`,
      ...hints.length === 0 ? [] : [`${listed(hints)}.`],
    ];
  }

  shareAnOwner(write: Operation, read: Operation): boolean {
    return this.ownersOf(write).some((node) => this.ownersOf(read).includes(node));
  }

  /**
   * Explains why the quorums of a write and of a read that missed it shared no owner.
   * `isStaleIfStrict` is the result of a replay with strict quorums, or null if there was none.
   */
  gap(write: Operation, read: Operation, isStaleIfStrict: boolean | null): string[] {
    const { n } = this.timeline.scenario.config;
    const sum = read.options.r + write.options.w;
    const facts = `That write counted ${this.counted(write)}, ` +
      `and the read counted ${this.counted(read)}.`;
    const [before, after] = [write.startedAt, read.endedAt]
      .map((at) => `${this.timeline.ringAt(at).primariesOfKey(write.key).toSorted()}`);
    // Without a replay, a change of owners could be the reason as well.
    const isSloppy = [write, read].some((each) => this.neededStandIns(each)) &&
      !(isStaleIfStrict ?? before !== after);
    if (sum > n && !isSloppy) return [facts];
    const reason = sum > n ? `is more than N = ${n}, but ${SLOPPY}` : `is not more than N = ${n}`;
    return [facts, `R + W = ${sum} ${reason}, so two quorums need not share an owner.`];
  }

  /** Returns the nodes that answered in time, and that the coordinator had asked as owners. */
  private ownersOf({ id, kind, acks, hints }: Operation): readonly string[] {
    const replicas = this.timeline.requests.of(id)?.replicas ?? [];
    const standIns = kind === "get"
      ? replicas.filter(({ isOwner }) => !isOwner).map(({ node }) => node)
      : hints.map(({ holder }) => holder);
    return acks.filter((node) => !standIns.includes(node));
  }
}
