/** Tests that no epoch of a range is begun twice, even if its register writer loses a disk. */
import assert from "node:assert/strict";
import { Outbox } from "../outbox.ts";
import {
  afterLeave,
  changeBy,
  IDS,
  inAllParts,
  KEY,
  ReplicaHarness,
} from "../../../tests/core/replica_harness.ts";
import type { NodeId } from "../types/ids.ts";
import { epochsForNewLife, nextEpoch } from "./epochs.ts";
import { Membership } from "./membership.ts";
import type { MembershipState } from "./membership_state.ts";

const QUIET = { gossipIntervalMs: 600_000, antiEntropyIntervalMs: 0, reapIntervalMs: 0 };
const { initialConfig, ring } = new ReplicaHarness("n1").replica;
const RANGE = ring.rangeOfKey(KEY);
const [FIRST = "", SECOND = "", THIRD = ""] = ring.primaries(RANGE);
const { start, end } = ring.range(RANGE);
const LIFT = {
  method: "range.advance",
  start,
  end,
  epoch: 1,
  sender: null,
  receiver: null,
} as const;
const NOTHING: MembershipState = { members: [], tokens: [], registers: [] };

/** The range's register writer, started on a disk that has to be refilled. */
class FilledAnew {
  readonly harness = new ReplicaHarness(FIRST, QUIET, { condition: "recovering" });

  constructor() {
    this.harness.step({ kind: "start" });
  }

  /**
   * Lets all peers except `silent` answer the boot checks, each with the view that `known` gives.
   */
  hear(known: (owner: NodeId) => MembershipState, silent?: NodeId): void {
    const { harness } = this;
    const life = { dataId: "d1", incarnation: 1, bootNumber: 1, writes: 0 };
    const answer = { status: "boot", remembered: null, life, lifeStatus: "settled" } as const;
    for (let ticks = 0; ticks < 8; ticks++) {
      harness.pass(250);
      harness.saved();
      for (const { id } of harness.take("save-disk-state")) harness.step({ kind: "stored", id });
      this.copy();
      for (const { id, to } of harness.calls("boot.check")) {
        if (to === silent) continue;
        const theirs = known(to);
        const isSame = JSON.stringify(theirs.members) === JSON.stringify(this.told.members);
        const reply = isSame ? answer : { ...answer, membership: inAllParts(theirs) };
        harness.step({ kind: "reply", id, reply });
      }
    }
  }

  /** Answers all scans and key listings as if this disk and the other owners had no records. */
  private copy(): void {
    const { harness } = this;
    const [scans, calls] = [harness.take("scan"), harness.calls("range.keys")];
    for (const { id } of scans) harness.step({ kind: "scanned", id, records: [], next: null });
    const reply = { status: "keys", keys: [], next: null, large: [] } as const;
    for (const { id } of calls) harness.step({ kind: "reply", id, reply });
    if (scans.length + calls.length > 0) this.copy();
  }

  get told(): MembershipState {
    return this.harness.replica.membership.state();
  }

  get epochsFrom(): number | undefined {
    return this.harness.replica.membership.entry(FIRST)?.epochsFrom;
  }

  /** Asks the register writer for a new epoch, and returns the range's epoch afterwards. */
  lift(): number {
    const { harness } = this;
    harness.asked(THIRD, LIFT);
    harness.saved();
    return harness.replica.ring.epochOf(RANGE);
  }
}

Deno.test("epochs: a disk that is lost twice, with all that it began, begins none again", () => {
  const epochs: number[] = [];
  let known = NOTHING;
  for (let life = 1; life <= 3; life++) {
    const writer = new FilledAnew();
    writer.hear(() => known);
    writer.hear(() => writer.told);
    known = writer.told;
    epochs.push(writer.lift());
    // The new epoch must be far above the previous disk's, which may have advanced the range a few
    // times without telling any peer.
    const [before = 1, last = 0] = [1, ...epochs].slice(-2);
    assert.ok(last > before + 10, epochs.join());
  }
});

Deno.test("epochs: after its disk was lost, a node begins one only when the other owners know its entry", () => {
  const writer = new FilledAnew();
  assert.equal(writer.lift(), 1);
  writer.hear(() => NOTHING, SECOND);
  assert.equal(writer.epochsFrom, undefined, "what SECOND knows of earlier lives is missing");
  writer.hear(() => NOTHING);
  const expected = epochsForNewLife(new Membership(initialConfig, FIRST));
  assert.equal(writer.epochsFrom, expected);
  assert.equal(writer.lift(), 1);
  writer.hear((owner) => owner === SECOND ? NOTHING : writer.told);
  assert.equal(writer.lift(), 1, "SECOND does not have it yet");
  writer.hear(() => writer.told);
  assert.equal(writer.lift(), expected);
});

Deno.test("epochs: after its disk was lost, a node leaves only when all peers have told what it owns", () => {
  const writer = new FilledAnew();
  const { harness } = writer;
  const status = () => harness.replica.membership.memberStatus(FIRST);
  const left = afterLeave(harness.replica, FIRST, FIRST, true).state();
  harness.asked(SECOND, { method: "membership", state: left });
  const [last = ""] = IDS.filter((id) => !ring.primaries(RANGE).includes(id));
  writer.hear(() => left, last);
  writer.hear(() => writer.told, last);
  assert.equal(status(), "leaving", `${last} may have made it an owner`);
  writer.hear(() => left);
  writer.hear(() => writer.told);
  assert.equal(status(), "left");
});

Deno.test("epochs: each successor of a removed register writer begins others", () => {
  const membership = new Membership(initialConfig, THIRD);
  const remove = (node: NodeId) => membership.merge(changeBy({ kind: "remove", node }, membership));
  const epochs = [FIRST, SECOND, THIRD].map((writer, place) => {
    if (place > 0) remove([FIRST, SECOND][place - 1] as string);
    return nextEpoch(membership, RANGE, writer, new Outbox());
  });
  assert.deepEqual(epochs, [2, 101, 201]);
});

Deno.test("epochs: a node that was a member before begins none that it may have begun then", () => {
  const membership = new Membership(initialConfig, SECOND);
  membership.merge(changeBy({ kind: "remove", node: FIRST }, membership));
  const registers = [{ ...ring.register(RANGE), epoch: 5_000 }];
  membership.merge({ ...NOTHING, registers });
  const member = { id: FIRST, url: "http://again", weight: 1 };
  membership.merge(changeBy({ kind: "join", member, dataId: "d9" }, membership));
  assert.equal(ring.primaries(RANGE)[0], FIRST);
  assert.ok(nextEpoch(membership, RANGE, FIRST, new Outbox()) > 5_201);
  const other = { id: "n6", url: "http://n6", weight: 1 };
  membership.merge(changeBy({ kind: "join", member: other }, membership));
  assert.equal(membership.entry("n6")?.epochsFrom, undefined);
});
