/**
 * Tests what a node does when its disk is behind the cluster's era, and which disks may be behind.
 */
import assert from "node:assert/strict";
import {
  changeBy,
  IDS,
  inAllParts,
  KEY,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import type { Boot } from "../types/boot.ts";
import type { ClusterConfig } from "../types/config.ts";
import type { NodeId } from "../types/ids.ts";
import type { LifeStatus } from "../types/life.ts";
import type { PeerRequest } from "../types/peer_messages.ts";

const NOTHING: MembershipState = { members: [], tokens: [], registers: [] };
const PEERS = IDS.slice(1);
const PULL = { method: "replica.get", key: KEY, purpose: "repair" } as const;
const LIFE = { dataId: "d1", incarnation: 1, bootNumber: 2, writes: 3 };
const OWN_ERA = 5;

/** A harness for node n1, which has restarted on a disk of era 5. */
class Restarted extends ReplicaHarness {
  constructor(boot: Partial<Boot> = {}, tuned: Partial<ClusterConfig> = {}) {
    super(
      "n1",
      { gossipIntervalMs: 600_000, reapIntervalMs: 600_000, ...tuned },
      {
        previous: { incarnation: 3, bootNumber: 6 },
        membership: { state: { ...NOTHING, era: OWN_ERA }, marks: [] },
        ...boot,
      },
    );
    this.step({ kind: "start" });
  }

  /**
   * Answers the pending boot checks to `peers` with `state`, and fails those to all other nodes.
   */
  answer(peers: readonly NodeId[], state: MembershipState, lifeStatus: LifeStatus = "settled") {
    const answer = { status: "boot", remembered: null, life: LIFE, lifeStatus } as const;
    for (const { id, to } of this.calls("boot.check")) {
      const reply = { ...answer, membership: inAllParts(state) };
      if (peers.includes(to)) this.step({ kind: "reply", id, reply });
      else this.step({ kind: "call-failed", id, undelivered: true, reason: "refused" });
    }
  }

  /**
   * Lets `peers` answer with `state` twice: in the roll call, and in the inquiry that may follow.
   */
  meet(peers: readonly NodeId[], state: MembershipState, hasRecords = true): void {
    this.answer(peers, state);
    const records = hasRecords ? [{ key: KEY, siblings: [] }] : [];
    for (const { id } of this.take("scan")) this.step({ kind: "scanned", id, records, next: null });
    this.answer(peers, state);
  }

  /**
   * Delivers a peer's request, and returns the error code of the immediate answer, or else null.
   */
  refusalOf(from: NodeId, request: PeerRequest): string | null {
    this.take("respond");
    this.step({ kind: "peer", id: ++this.lastRequest, from, request });
    const [{ reply } = { reply: null }] = this.take("respond");
    return reply?.status === "error" ? reply.error.code : null;
  }

  /** Returns the `refillable` field of each `disk-outdated` observation since the last call. */
  verdicts(): boolean[] {
    return this.take("emit")
      .flatMap(({ observation }) => "refillable" in observation ? [observation.refillable] : []);
  }
}

const ofEra = (era: number): MembershipState => ({ ...NOTHING, era });

Deno.test("a disk that is one era behind goes on, and adopts the era", () => {
  const node = new Restarted();
  node.meet(PEERS, ofEra(6));
  assert.deepEqual([node.verdicts(), node.replica.membership.era], [[], 6]);
  assert.equal(node.refusalOf("n2", PULL), null);
});

Deno.test("a disk that is two eras behind is reported once, keeps its era and serves nothing", () => {
  const node = new Restarted();
  node.meet(PEERS, ofEra(7));
  node.pass(1_000);
  node.meet(PEERS, ofEra(7));
  assert.deepEqual(node.verdicts(), [true]);
  assert.equal(node.refusalOf("n2", PULL), "recovering");
  node.refusalOf("n2", { method: "membership", state: ofEra(6) });
  const { id, document } = node.one("save");
  assert.deepEqual([document.state.era, node.replica.membership.era], [OWN_ERA, OWN_ERA]);
  node.step({ kind: "stored", id });
  assert.equal(node.one("save-disk-state").state.condition, "recovering", "a restart must know");
  node.step({ kind: "client", id: 1, request: { method: "get", key: KEY, r: 1 } });
  assert.match(JSON.stringify(node.one("respond")), /older than the last reaping/);
});

Deno.test("a peer gets no record and raises no era before its own era is known", () => {
  const node = new Restarted();
  assert.equal(node.refusalOf("n2", PULL), "recovering");
  const plan = node.replica.membership.planVersion;
  const mark = { method: "reap.mark", era: 6, plan, rounds: [] } as const;
  assert.equal(node.refusalOf("n2", mark), "ring-moved");
  assert.equal(node.replica.membership.era, OWN_ERA);
  // n2 may run on an old backup too, so its answer does not release the records to n3.
  node.answer(["n2"], NOTHING);
  node.pass(1_000);
  assert.deepEqual([node.refusalOf("n2", PULL), node.refusalOf("n3", PULL)], [null, "recovering"]);
  const check = { method: "boot.check", life: LIFE, status: "settled", membership: "" } as const;
  node.refusalOf("n3", { ...check, era: 9 });
  assert.match(node.replica.diskSuspicion ?? "", /of era 5, the cluster of era 9/);
});

Deno.test("the verdict waits for the other owners, and is no refill if they all recover", () => {
  for (const [status, refillable] of [["settled", true], ["recovering", false]] as const) {
    const node = new Restarted();
    node.meet(["n2"], ofEra(9));
    assert.deepEqual(node.verdicts(), []);
    node.pass(250);
    node.answer(PEERS, ofEra(9), status);
    assert.deepEqual(node.verdicts(), [refillable]);
  }
});

Deno.test("the only owner of a range cannot be refilled", () => {
  const node = new Restarted({}, { n: 1, r: 1, w: 1 });
  node.meet(["n2"], ofEra(9));
  assert.deepEqual(node.verdicts(), [false]);
});

const filling = (blank: boolean): Partial<Boot> => ({
  dataId: "d2",
  condition: "recovering",
  membership: { state: NOTHING, marks: [], neverComplete: [], ...blank && { blank } },
});

Deno.test("an empty disk may lag, and so may a new one that has met no member", () => {
  for (const [boot, hasRecords] of [[{}, false], [filling(true), true]] as const) {
    const node = new Restarted(boot);
    node.meet(PEERS, ofEra(9), hasRecords);
    const { diskSuspicion, membership: { era } } = node.replica;
    assert.deepEqual([node.verdicts(), diskSuspicion, era], [[], null, 9]);
  }
});

Deno.test("a half-filled disk and a migrated one from before the first reaping are outdated", () => {
  const migrated = { previous: undefined, membership: undefined, migrated: true } as const;
  for (const boot of [filling(false), migrated as unknown as Partial<Boot>]) {
    const node = new Restarted(boot);
    node.meet(PEERS, ofEra(9));
    assert.deepEqual([node.verdicts(), node.replica.membership.era], [[true], 0]);
  }
});

Deno.test("the disk of a removed node keeps its era, and is outdated once its id is a member's", () => {
  const node = new Restarted({ dataId: "unheard" });
  const { membership } = node.replica;
  node.meet(PEERS, { ...changeBy({ kind: "remove", node: "n1" }, membership), era: 9 });
  assert.deepEqual([node.verdicts(), node.replica.diskSuspicion], [[], null]);
  assert.deepEqual([membership.memberStatus("n1"), membership.era], ["removed", OWN_ERA]);
  const member = { id: "n1", url: "http://n1", weight: 1 };
  const state = { ...changeBy({ kind: "join", member, dataId: "d3" }, membership), era: 9 };
  node.refusalOf("n2", { method: "membership", state });
  assert.match(node.replica.diskSuspicion ?? "", /of era 5, the cluster of era 9/);
});

Deno.test("no era is confirmed to a node that may not know of a new member", () => {
  const node = new Restarted();
  node.meet(PEERS, NOTHING);
  const mark = { method: "reap.mark", era: OWN_ERA, rounds: [] } as const;
  const plan = node.replica.membership.planVersion;
  assert.equal(node.refusalOf("n2", { ...mark, plan }), null);
  assert.equal(node.refusalOf("n2", { ...mark, plan: "another" }), "ring-moved");
});

const joined = (id: NodeId): MembershipState => ({
  ...NOTHING,
  members: [{ member: { id, url: `http://${id}`, weight: 1 }, memberStatus: "member", version: 1 }],
});

Deno.test("a node that has started without peers withholds nothing from those that join", () => {
  const members = new Restarted().replica.membership.entries().slice(1)
    .map((entry) => ({ ...entry, memberStatus: "left", version: 2 } as const));
  const node = new Restarted({ membership: { state: { ...ofEra(OWN_ERA), members }, marks: [] } });
  node.refusalOf("n8", { method: "membership", state: joined("n8") });
  assert.equal(node.replica.withholdsFrom("n8"), false);
});

Deno.test("a member that has joined since the backup gets nothing until it has answered", () => {
  const node = new Restarted();
  node.answer(PEERS, joined("n8"));
  node.pass(500);
  assert.deepEqual(["n2", "n8"].map((id) => node.replica.withholdsFrom(id)), [false, true]);
  node.answer(["n8"], NOTHING);
  node.refusalOf("n2", { method: "membership", state: joined("n9") });
  assert.deepEqual(["n8", "n9"].map((id) => node.replica.withholdsFrom(id)), [false, false]);
});

Deno.test("a suspect learns where the members are that have joined since, and asks them", () => {
  const node = new Restarted();
  const member = { id: "n6", url: "http://n6", weight: 1 };
  const members = [{ member, memberStatus: "member", version: 1 } as const];
  node.meet(["n2"], { ...ofEra(9), members });
  node.pass(250);
  assert.ok(node.calls("boot.check").some(({ to }) => to === "n6"));
  const { membership } = node.replica;
  assert.deepEqual([membership.entry("n6")?.member, membership.era], [member, OWN_ERA]);
});
