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
 * What `self` knows of the membership once `leaving` is leaving. `moved`: and all its ranges have their
 * new owners.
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

/** All ranges go over to their planned owners. */
export function moveRanges(membership: Membership): void {
  while (membership.ring.steps.length > 0) {
    const { ring } = membership;
    const registers = ring.steps.map((step) => ring.registerAfter(step));
    membership.merge({ members: [], tokens: [], registers });
  }
}

/** What a membership change of the cluster changes at first. Nodes that are removed are down. */
export function changeBy(act: MembershipAct, membership: Membership): MembershipState {
  const around = { membership, n: membership.ring.n, tokensPerNode: 8, quorum: 2 };
  const isUp = () => act.kind === "leave";
  const others = { isUp, isRecovering: () => false, dataIdOf: () => undefined };
  return draftOf(act, "plan", { ...around, ...others }).change;
}

/** A view of the membership that differs from the receiver's everywhere. */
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
  /** The id of the last request of a peer: above those that tests choose. */
  lastRequest = 10_000;

  /** By default the replica of a member that runs on its original data directory. */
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

  /** Finishes all saves of the membership, and those that follow from them. */
  saved(): void {
    for (const { id } of this.take("save")) this.step({ kind: "stored", id });
    if (this.effects.some(({ kind }) => kind === "save")) this.saved();
  }

  /** Takes out the calls of one method. */
  calls<M extends PeerMethod>(method: M): CallOf<M>[] {
    const isOne = (effect: Effect): effect is CallOf<M> =>
      effect.kind === "call" && effect.request.method === method;
    const taken = this.effects.filter(isOne);
    this.effects = this.effects.filter((effect) => !isOne(effect));
    return taken;
  }

  /** A peer's request; its answer, or undefined while there is none. */
  asked(from: NodeId, request: PeerRequest): PeerReply | undefined {
    const id = ++this.lastRequest;
    this.step({ kind: "peer", id, from, request });
    return this.answerTo(id);
  }

  /** The answer to the last request of a peer, once there is one. */
  answerTo(id = this.lastRequest): PeerReply | undefined {
    const answer = this.effects.find((effect) => effect.kind === "respond" && effect.id === id);
    if (answer?.kind !== "respond") return undefined;
    this.effects = this.effects.filter((effect) => effect !== answer);
    return answer.reply as PeerReply;
  }

  /** From now on clients need the disk: some reads have taken a second, and others never end. */
  keepDiskBusy(): void {
    // One access in eight is timed.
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

  /** From now on a read has 32 MiB in memory, past which background work begins little. */
  fillMemory(): void {
    const { ring, self } = this.replica;
    const keys = Array.from({ length: 1_000 }, (_, i) => `key-${i}`);
    const key = keys.find((each) => ring.primariesOfKey(each).includes(self)) as string;
    this.step({ kind: "client", id: 9_999, request: { method: "get", key, timeoutMs: 600_000 } });
    // Neither the disk nor the other replicas answer.
    this.take("load");
    const [call] = this.calls("replica.get");
    const value = "A".repeat(45_000_000);
    const siblings: Siblings = [{ value, contentType: "", dot: ["a", 1], clock: [], stampUs: 0 }];
    this.step({ kind: "reply", id: call?.id ?? 0, reply: { status: "record", siblings } });
  }

  /** From now on no change of the key is accepted: its disk is silent, and too many wait already. */
  fillQueueOf(key: string, siblings: Siblings): void {
    const put = { method: "replica.put", key, siblings, purpose: "repair" } as const;
    for (let changes = 0; changes <= 1_024; changes++) this.asked("n1", put);
  }

  response(): ClientReply {
    return this.one("respond").reply as ClientReply;
  }
}
