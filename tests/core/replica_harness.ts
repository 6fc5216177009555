/** A replica without a host: a test delivers each event and takes the effects out by kind. */
import assert from "node:assert/strict";
import { Membership } from "../../lib/dynamo/membership/membership.ts";
import { draftOf } from "../../lib/dynamo/membership/membership_plan.ts";
import type { MembershipState } from "../../lib/dynamo/membership/membership_state.ts";
import { Replica } from "../../lib/dynamo/replica.ts";
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClientReply } from "../../lib/dynamo/types/client_messages.ts";
import { type ClusterConfig, clusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Effect, Event } from "../../lib/dynamo/types/events.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { PeerMethod, PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import type { MembershipAct } from "../../lib/dynamo/types/membership_plan.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";

export const IDS = ["n1", "n2", "n3", "n4", "n5"];
export const KEY = "greeting";
export const PUT = {
  method: "put",
  key: KEY,
  value: "aGVsbG8=",
  contentType: "text/plain",
  context: null,
} as const;
export const START = 1_000_000;

function initialConfig(tuned: Partial<ClusterConfig> = {}): InitialClusterConfig {
  const config = clusterConfig({ n: 3, r: 2, w: 2, ...tuned });
  const members = IDS.map((id) => ({ id, url: `http://${id}`, weight: 1, dataId: "d1" }));
  const ring = makeInitialRing(members.map(({ id, weight }) => ({ id, weight })), config, rng());
  return { config, members, ring };
}

/**
 * Returns the membership as `self` sees it after the node `leaving` has begun to leave. If `moved`
 * is true, that node's ranges already have their new owners.
 */
export function afterLeave(
  replica: Replica,
  self: NodeId,
  leaving: NodeId,
  moved: boolean,
): Membership {
  const membership = new Membership(replica.initialConfig, self);
  membership.merge(changeBy({ kind: "leave", node: leaving }, membership));
  if (moved) moveRanges(membership);
  return membership;
}

/** Hands all ranges over to their planned owners. */
export function moveRanges(membership: Membership): void {
  while (membership.ring.steps.length > 0) {
    const { ring } = membership;
    const registers = ring.steps.map((step) => ring.registerAfter(step));
    membership.merge({ members: [], tokens: [], registers });
  }
}

/**
 * Returns the initial change to the membership that `act` causes, before any range moves. All nodes
 * count as up for a leave, and as down for any other act.
 */
export function changeBy(act: MembershipAct, membership: Membership): MembershipState {
  const around = { membership, n: membership.ring.n, tokensPerNode: 8, quorum: 2 };
  const isUp = () => act.kind === "leave";
  const others = { isUp, isRecovering: () => false, dataIdOf: () => undefined };
  return draftOf(act, "plan", { ...around, ...others }).change;
}

/**
 * Wraps `state` as a membership difference that covers all 256 parts, as if the receiver's view
 * differed in each.
 */
export function inAllParts(state: MembershipState) {
  return { parts: Array.from({ length: 256 }, (_, part) => part), state };
}

function rng(): SeededRandom {
  return SeededRandom.from(7);
}

type CallOf<M extends PeerMethod> = Effect & {
  readonly kind: "call";
  readonly request: PeerRequest & { readonly method: M };
};

export class ReplicaHarness {
  readonly replica: Replica;
  now = START;
  effects: Effect[] = [];
  /**
   * The id of the last peer request sent to the replica. It starts above the ids that tests choose
   * themselves.
   */
  lastRequest = 10_000;

  /** Creates a replica. By default it is a member that runs on its original data directory. */
  constructor(self: string, tuned: Partial<ClusterConfig> = {}, boot: Partial<Boot> = {}) {
    this.replica = new Replica(initialConfig(tuned), rng(), {
      self,
      dataId: "d1",
      incarnation: 4,
      bootNumber: 0,
      writes: 0,
      condition: "whole",
      ...boot,
    });
  }

  step(event: Event): void {
    this.replica.step(this.now, event, this.effects);
  }

  take<K extends Effect["kind"]>(kind: K): (Effect & { kind: K })[] {
    const taken = this.effects.filter((effect): effect is Effect & { kind: K } =>
      effect.kind === kind
    );
    this.effects = this.effects.filter((effect) => effect.kind !== kind);
    return taken;
  }

  one<K extends Effect["kind"]>(kind: K): Effect & { kind: K } {
    const taken = this.take(kind);
    assert.equal(taken.length, 1, `1 effect ${kind} expected, ${taken.length} found`);
    return taken[0] as Effect & { kind: K };
  }

  /** Answers the only pending load. */
  loaded(siblings: Siblings | null): void {
    const { id } = this.one("load");
    this.step({
      kind: "loaded",
      id,
      record: siblings === null ? null : { key: KEY, siblings },
    });
  }

  /** Advances the time and fires the timer that is set. */
  pass(ms: number): void {
    this.now += ms * 1_000;
    const timer = this.take("timer").at(-1);
    if (timer !== undefined) this.step({ kind: "timer", id: timer.id });
  }

  /** Completes all pending saves of the membership, and any further saves that they cause. */
  saved(): void {
    for (const { id } of this.take("save")) this.step({ kind: "stored", id });
    if (this.effects.some(({ kind }) => kind === "save")) this.saved();
  }

  /** Removes the calls of one method from the pending effects, and returns them. */
  calls<M extends PeerMethod>(method: M): CallOf<M>[] {
    const isOne = (effect: Effect): effect is CallOf<M> =>
      effect.kind === "call" && effect.request.method === method;
    const taken = this.effects.filter(isOne);
    this.effects = this.effects.filter((effect) => !isOne(effect));
    return taken;
  }

  /** Sends the replica a peer request. Returns the reply, or undefined if there is none yet. */
  asked(from: NodeId, request: PeerRequest): PeerReply | undefined {
    const id = ++this.lastRequest;
    this.step({ kind: "peer", id, from, request });
    return this.answerTo(id);
  }

  /**
   * Returns the reply to a peer request, by default the last one, or undefined if there is none
   * yet.
   */
  answerTo(id = this.lastRequest): PeerReply | undefined {
    const answer = this.effects.find((effect) => effect.kind === "respond" && effect.id === id);
    if (answer?.kind !== "respond") return undefined;
    this.effects = this.effects.filter((effect) => effect !== answer);
    return answer.reply as PeerReply;
  }

  /**
   * Makes the replica believe from now on that clients keep its disk busy: some reads have taken a
   * second, and others never finish.
   */
  keepDiskBusy(): void {
    // The replica times only one disk access in eight, so this makes eight.
    const read = () => {
      for (let i = 0; i < 8; i++) {
        this.asked("n2", { method: "replica.get", key: KEY, purpose: "repair" });
      }
      return this.take("load");
    };
    const loads = read();
    this.now += 1_000_000;
    for (const { id } of loads) this.step({ kind: "loaded", id, record: null });
    this.take("respond");
    read();
  }

  /**
   * Leaves a read pending that holds a little over 32 MiB, the level at which the replica throttles
   * its background work.
   */
  fillMemory(): void {
    const { ring, self } = this.replica;
    const keys = Array.from({ length: 1_000 }, (_, i) => `key-${i}`);
    const key = keys.find((each) => ring.primariesOfKey(each).includes(self)) as string;
    this.step({ kind: "client", id: 9_999, request: { method: "get", key, timeoutMs: 600_000 } });
    // The disk's load is never answered, so the read stays pending.
    this.take("load");
    const [call] = this.calls("replica.get");
    const value = "A".repeat(45_000_000);
    const siblings: Siblings = [{ value, contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }];
    this.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "record", siblings } });
  }

  /**
   * Fills the key's queue of changes while the disk does not answer, so that the replica refuses
   * further changes of that key.
   */
  fillQueueOf(key: string, siblings: Siblings): void {
    const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
    for (let changes = 0; changes <= 1_024; changes++) this.asked("n1", put);
  }

  response(): ClientReply {
    return this.one("respond").reply as ClientReply;
  }
}
