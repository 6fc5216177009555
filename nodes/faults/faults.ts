/**
 * The faults that a node injects into itself, as set at `/faults`. Only a node that was started
 * with `--allow-faults` has this object.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InTransit } from "../../lib/faults/link_rules.ts";
import type { NetworkCounters } from "../../lib/faults/network.ts";
import type { LastingLinkFault } from "../../lib/node_api/faults.ts";
import { type Legs, parseLegs } from "../../lib/random/latency.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { type FaultSettings, NO_FAULTS } from "./fault_settings.ts";
import { LinkFaults, type VerdictHandlers } from "./link_faults.ts";

/** How often each fault has been injected since the start. */
interface InjectedFaults {
  readonly callsCut: number;
  readonly callsRefused: number;
  readonly messagesDropped: number;
  readonly callsDuplicated: number;
  readonly diskFailures: number;
}

export class Faults {
  private current: FaultSettings = NO_FAULTS;
  private readonly cut: LinkFaults;
  private readonly chance: LinkFaults;
  private readonly links: LinkFaults;
  private readonly incoming: LinkFaults;
  private readonly outgoing: LinkFaults;
  private diskFailures = 0;
  /** The extra latency of each kind of message, as set at `/faults`. Null if there is none. */
  legs: Legs | null = null;

  constructor(private readonly self: NodeId, private readonly random: SeededRandom) {
    this.cut = new LinkFaults(random.child("cut"));
    this.chance = new LinkFaults(random.child("chance"));
    this.links = new LinkFaults(random.child("links"));
    this.incoming = new LinkFaults(random.child("incoming"));
    this.outgoing = new LinkFaults(random.child("outgoing"));
  }

  get settings(): FaultSettings {
    return this.current;
  }

  /**
   * True at the start and after `DELETE /faults`, when messages and disk accesses can skip all
   * checks. False after any `PUT /faults`, even one that sets no fault.
   */
  get isNone(): boolean {
    return this.current === NO_FAULTS;
  }

  get injected(): InjectedFaults {
    const { dropped: messagesDropped, duplicated: callsDuplicated } = this.chance.counters;
    return {
      callsCut: this.cut.counters.dropped,
      callsRefused: this.incoming.counters.dropped,
      messagesDropped,
      callsDuplicated,
      diskFailures: this.diskFailures,
    };
  }

  /** How many messages the faults in `links` have dropped, refused, held, delayed or duplicated. */
  get linkCounters(): Readonly<NetworkCounters> {
    return this.links.counters;
  }

  /**
   * Replaces all faults. Simple fields such as `drop` are converted to link faults, so that one
   * mechanism decides on every message. Of the network faults, only `latency` is separate, because
   * its `remote` part depends on zones, which can change.
   */
  set(settings: FaultSettings): void {
    this.current = settings;
    this.legs = settings.latency === null ? null : parseLegs(settings.latency);
    const { drop, duplicate, partition, links, bytesPerSecond } = settings;
    const self = [this.self];
    const chance: LastingLinkFault[] = drop > 0 ? [{ kind: "loss", probability: drop }] : [];
    if (duplicate > 0) {
      chance.push({ kind: "duplicate", from: self, probability: duplicate, withinMs: 0 });
    }
    this.chance.set(chance);
    this.links.set(links);
    this.outgoing.set(bytesPerSecond ? [{ kind: "bandwidth", from: self, bytesPerSecond }] : []);
    const { nodes = [], direction } = partition ?? {};
    const there = { kind: "partition-oneway", from: self, to: nodes, how: "drop" } as const;
    const back = { kind: "partition-oneway", from: nodes, to: self, how: "drop" } as const;
    // A one-way partition loses only calls. The answers to calls that do arrive still get back.
    if (direction === "both") this.cut.set([there, back]);
    else this.cut.set(direction === "out" ? [there] : []);
    this.incoming.set(direction === "both" || direction === "in" ? [back] : []);
  }

  /** Decides the fate of a call that this node sends, or of the answer to such a call. */
  judge(message: InTransit, handlers: VerdictHandlers): void {
    judgeInTurn([this.cut, this.chance, this.links, this.outgoing], message, handlers);
  }

  /** Decides whether a peer's call that has arrived at this node is delivered or lost. */
  judgeIncoming(message: InTransit, handlers: VerdictHandlers): void {
    this.incoming.judge(message, handlers);
  }

  /** Decides how long this node's answer to a peer's call waits for bandwidth. */
  judgeAnswer(message: InTransit, handlers: VerdictHandlers): void {
    this.outgoing.judge(message, handlers);
  }

  diskFails(access: "loads" | "stores"): boolean {
    const { failing, operations } = this.current.disk;
    const mayFail = operations === "both" || operations === access;
    if (!mayFail || !this.happens(failing)) return false;
    this.diskFailures++;
    return true;
  }

  /** A description of the injected disk failure for an operator, or null if none is set. */
  get diskFailure(): string | null {
    const { full, failing } = this.current.disk;
    return full || failing > 0 ? `the disk ${full ? "is full" : "fails"}, as set at /faults` : null;
  }

  diskIsFull(): boolean {
    if (!this.current.disk.full) return false;
    this.diskFailures++;
    return true;
  }

  happens(probability: number): boolean {
    return probability > 0 && this.random.float() < probability;
  }
}

/**
 * Passes a message through several sets of faults, each of which sees only what the previous ones
 * delivered. Their delays add up. A message is duplicated at most once.
 */
function judgeInTurn(
  [first, ...others]: readonly LinkFaults[],
  message: InTransit,
  handlers: VerdictHandlers,
): void {
  if (first === undefined) {
    handlers.deliver(0, null);
    return;
  }
  if (first.isEmpty) {
    judgeInTurn(others, message, handlers);
    return;
  }
  first.judge(message, {
    ...handlers,
    deliver: (laterMs, copyAfterMs) =>
      judgeInTurn(others, message, {
        ...handlers,
        deliver: (furtherMs, laterCopyAfterMs) =>
          handlers.deliver(laterMs + furtherMs, copyAfterMs ?? laterCopyAfterMs),
      }),
  });
}
