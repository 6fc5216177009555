/** Tests which ranges a node must copy and from which owners, also after a change of the ring. */
import assert from "node:assert/strict";
import { changeBy, IDS, ReplicaHarness } from "../../../tests/core/replica_harness.ts";
import { Membership } from "../membership/membership.ts";
import type { MembershipState } from "../membership/membership_state.ts";
import { type Position, positionAfter } from "../ring/position.ts";
import type { NodeId } from "../types/ids.ts";
import { Holdings } from "./holdings.ts";

const { initialConfig, ring } =
  new ReplicaHarness("n1", { partitioning: "random-tokens", tokensPerNode: 4 }).replica;
const [RANGE = 0] = ring.rangesOf("n1");
const { start: START, end: END } = ring.range(RANGE);
const [ONE = "", OTHER = ""] = ring.primaries(RANGE).filter((id) => id !== "n1");
const [STRANGER = ""] = IDS.filter((id) => !ring.primaries(RANGE).includes(id));
const MIDDLE = positionAfter(START);
const FOREIGN = ring.register(
  [...ring.ranges].find((each) => !ring.rangesOf("n1").includes(each))!,
);

class Disk {
  readonly membership = new Membership(initialConfig, "n1");
  readonly holdings: Holdings;

  constructor(private readonly isReplaced: boolean, isComplete = !isReplaced) {
    this.holdings = new Holdings(this.membership, "n1", {}, isComplete);
    if (isReplaced) this.holdings.refill(() => []);
  }

  learn(state: Partial<MembershipState>): void {
    const { ring } = this.membership;
    this.membership.merge({ members: [], tokens: [], registers: [], ...state });
    this.holdings.onRing(ring, this.membership.ring, this.isReplaced ? "filling" : "done");
  }

  own(owners: NodeId[], epoch = 2, start = START): void {
    this.learn({ registers: [{ start, end: END, owners, epoch }] });
  }

  remove(node: NodeId): void {
    this.learn({ members: changeBy({ kind: "remove", node }, this.membership).members });
  }

  copyAt(start: Position = START) {
    const copy = this.holdings.copies.get(start);
    return copy && [copy.reason, ...copy.sources];
  }
}

Deno.test("holdings: a range is copied from every other owner, and complete with one that was", () => {
  const disk = new Disk(true);
  const { holdings } = disk;
  assert.deepEqual(disk.copyAt(), ["refill", ONE, OTHER]);
  holdings.onMerged(START, ONE, false, []);
  assert.deepEqual([disk.copyAt(), holdings.wasNeverComplete(START)], [["refill", OTHER], true]);
  holdings.onMerged(START, OTHER, true, []);
  assert.deepEqual([holdings.isFilling(START), holdings.wasNeverComplete(START)], [true, false]);
  holdings.end(START);
  assert.equal(holdings.isFilling(START), false);
});

Deno.test("holdings: a lost range counts as complete only when all owners were copied from", () => {
  const { holdings } = new Disk(false, false);
  holdings.begin(START, "loss");
  holdings.onMerged(START, ONE, true, []);
  assert.deepEqual([holdings.isFilling(START), holdings.wasNeverComplete(START)], [false, true]);
  holdings.onMerged(START, OTHER, false, []);
  holdings.end(START);
  assert.equal(holdings.wasNeverComplete(START), false);
});

Deno.test("holdings: a range whose copy failed comes after the others, and the failed owner last", () => {
  const disk = new Disk(true);
  disk.holdings.onFailed(START, ONE);
  assert.equal([...disk.holdings.copies.keys()].at(-1), START);
  assert.deepEqual(disk.copyAt(), ["refill", OTHER, ONE]);
});

Deno.test("holdings: an unchanged range keeps what was copied, and waits for no removed owner", () => {
  const disk = new Disk(true);
  disk.holdings.onMerged(START, ONE, true, []);
  disk.own([...ring.primaries(RANGE)]);
  assert.deepEqual(disk.copyAt(), ["refill", OTHER]);
  disk.remove(OTHER);
  assert.deepEqual(disk.copyAt(), ["refill"]);
});

Deno.test("holdings: a range with a new owner is copied again from all, also if it was done", () => {
  for (const done of [[ONE], [ONE, OTHER]]) {
    const disk = new Disk(true);
    for (const owner of done) disk.holdings.onMerged(START, owner, true, []);
    if (done.length === 2) disk.holdings.end(START);
    disk.own(["n1", ONE, STRANGER]);
    assert.deepEqual(disk.copyAt(), [done.length === 2 ? "new-owner" : "refill", ONE, STRANGER]);
  }
});

Deno.test("holdings: a new owner matters to a whole disk only where that was never complete", () => {
  for (const isComplete of [true, false]) {
    const disk = new Disk(false, isComplete);
    disk.own(["n1", ONE, STRANGER]);
    assert.deepEqual(disk.copyAt(), isComplete ? undefined : ["new-owner", ONE, STRANGER]);
    assert.equal(disk.holdings.isFilling(START), !isComplete);
  }
});

Deno.test("holdings: a newly owned range is complete only if it was taken over with its data", () => {
  for (const isFilled of [true, false]) {
    const disk = new Disk(false);
    if (isFilled) disk.membership.mark({ ...FOREIGN, mark: "filled" });
    disk.learn({
      registers: [{ ...FOREIGN, owners: ["n1", ...FOREIGN.owners.slice(1)], epoch: 2 }],
    });
    const { holdings } = disk;
    assert.deepEqual(
      [holdings.isFilling(FOREIGN.start), holdings.neverComplete],
      [!isFilled, isFilled ? [] : [FOREIGN.start]],
    );
  }
});

Deno.test("holdings: the parts of a cut range keep what was copied, and a joined one lacks what any did", () => {
  const disk = new Disk(true);
  const owners = [...ring.primaries(RANGE)];
  disk.holdings.onMerged(START, ONE, false, []);
  disk.own(owners, 2, MIDDLE);
  assert.deepEqual([disk.copyAt(), disk.copyAt(MIDDLE)], [["refill", OTHER], ["refill", OTHER]]);
  disk.holdings.onMerged(START, OTHER, true, []);
  disk.holdings.end(START);
  disk.own(owners, 3);
  assert.deepEqual([disk.copyAt(), disk.copyAt(MIDDLE)], [["refill", ONE, OTHER], undefined]);
  assert.equal(disk.holdings.wasNeverComplete(START), true);
});

Deno.test("holdings: survivors copy from each other if a removed owner has no successor, also after a restart", () => {
  for (const successors of [[], [STRANGER]]) {
    const disk = new Disk(false);
    disk.remove(OTHER);
    disk.own(["n1", ONE, ...successors]);
    assert.deepEqual(disk.copyAt(), successors.length === 0 ? ["removal", ONE] : undefined);
    assert.equal(disk.holdings.isFilling(START), false);
    const restarted = new Holdings(disk.membership, "n1", disk.holdings.document(), true);
    const removed = restarted.copies.get(START)?.removed.map(({ id }) => id);
    assert.deepEqual(removed, successors.length === 0 ? [OTHER] : undefined);
  }
});

Deno.test("holdings: a refill that a restart has cut short still makes up for a removed owner", () => {
  const replaced = { dataId: "d0", incarnation: 1, bootNumber: 1, writes: 1 };
  for (const isResumed of [true, false]) {
    const disk = new Disk(isResumed);
    disk.remove(OTHER);
    disk.own(["n1", ONE]);
    const stored = { ...disk.holdings.document(), ...isResumed && { replaced } };
    const restarted = new Holdings(disk.membership, "n1", stored, true);
    const removed = () => restarted.copies.get(START)?.removed.map(({ id }) => id);
    // A backup may be from long before the removal was made up for.
    const expected = isResumed ? [OTHER] : [];
    restarted.refill(() => []);
    assert.deepEqual(removed(), expected);
    const { ring } = disk.membership;
    restarted.onRing(ring, ring, "untold");
    assert.deepEqual(removed(), expected, "after news of the membership");
  }
});
