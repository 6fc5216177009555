/**
 * Computes what the picture of Merkle trees shows: the trees of a key's range on two owners, and
 * the progress of their comparison.
 */
import { FAN_OUT, MerkleTree, type TreeHash } from "../../lib/dynamo/repair/merkle.ts";
import { isWithin } from "../../lib/dynamo/ring/ownership.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { FAULTS } from "../../lib/faults/fault_table.ts";
import type { Comparison } from "../../lib/simulation/time_machine/comparisons.ts";
import type { Frame } from "../../lib/simulation/time_machine/frame.ts";
import type { Branch, KeyPath } from "../../lib/simulation/time_machine/key_path.ts";
import { plural } from "../../lib/text/format.ts";
import type { RunView } from "../time_machine/protocol.ts";

/**
 * The time that the picture allows a disk to store a record after it has arrived, in virtual µs.
 */
const STORE_US = 5_000;

/**
 * The state of a branch in the comparison:
 *
 * - `idle`: no comparison is being shown.
 * - `ahead`: the branch's hash has not arrived yet.
 * - `equal`: the hashes are equal.
 * - `found`: the hashes differ.
 * - `repaired`: the hashes were found to differ, and are equal again.
 */
type Verdict = "idle" | "ahead" | "equal" | "found" | "repaired";

export interface ComparedBranch extends Omit<Branch, "hashes"> {
  /** The branch's current hash on each of the two owners. */
  readonly hashes: readonly TreeHash[];
  readonly isEqual: boolean;
  readonly verdict: Verdict;
}

export interface Row {
  readonly branches: readonly ComparedBranch[];
  /** The index of the branch that is on the path to the key. */
  readonly place: number;
}

export interface Trees {
  readonly key: string;
  /** The ids of the two owners whose trees are compared. With N = 1 there is only one. */
  readonly pair: readonly string[];
  /**
   * One row for each level from the root to the key's leaf, and a last row with that leaf's keys.
   */
  readonly rows: readonly Row[];
  readonly root: ComparedBranch;
  /**
   * The comparison being shown, if any. `hashCount` and `crossings` are the hashes and records that
   * it has sent so far.
   */
  readonly comparison: Comparison | undefined;
  readonly hashCount: number;
  readonly crossings: Comparison["crossings"];
  /**
   * When a write or a disk fault last changed the key's copies, in virtual µs, or -1. See
   * {@link changedAt}.
   */
  readonly since: number;
}

const followed = new WeakMap<RunView, Map<string, readonly Comparison[]>>();

/**
 * Returns the comparisons to show for a key: those that send the key, or fail on the path to it.
 * All owners compare at about the same time, but the picture shows only one pair. So among
 * overlapping comparisons, the first to deliver the key is chosen. With constant latencies,
 * comparisons start at the same instant. Then the first node's is chosen, which is the one that
 * lessons mention.
 */
function comparisonsFor(run: RunView, key: string): readonly Comparison[] {
  const known = followed.get(run)?.get(key);
  if (known !== undefined) return known;
  const deliveryOf = ({ crossings, hasFailed }: Comparison): number =>
    crossings.findLast((each) => each.key === key && !hasFailed)?.endedAt ?? Number.MAX_VALUE;
  const candidates = run.replication.comparisons.filter((each) =>
    each.hasFailed ? leadsTo(key, each, run) : each.crossings.some((sent) => sent.key === key)
  ).filter(({ at }, i, all) => at !== all[i - 1]?.at);
  const taken: Comparison[] = [];
  for (const each of candidates.toSorted((a, b) => deliveryOf(a) - deliveryOf(b))) {
    if (taken.every(({ at, endedAt }) => each.at > endedAt || each.endedAt < at)) taken.push(each);
  }
  taken.sort((a, b) => a.at - b.at);
  followed.set(run, (followed.get(run) ?? new Map()).set(key, taken));
  return taken;
}

/**
 * True if the comparison has asked for the key's branch at the deepest level that it has reached.
 */
function leadsTo(key: string, { range, descents }: Comparison, { scenario }: RunView): boolean {
  const position = positionOf(key);
  if (!isWithin(position, range.start, range.end)) return false;
  const tree = new MerkleTree(range, scenario.knobs?.treeFanOut ?? FAN_OUT);
  const level = descents.at(-1)?.level;
  const leavesEach = tree.fanOut ** (tree.depth - (level ?? tree.depth));
  const index = Math.floor(tree.leafOf(position) / leavesEach);
  return descents.some((each) => each.level === level && each.differing.includes(index));
}

/** Returns the times at which the picture of this key's trees changes, in order, in virtual µs. */
export function treeStepsOf(run: RunView, key: string): number[] {
  const { operations, marks, replication, payloads, messages } = run;
  const writes = replication.versions.filter((each) => each.key === key).map(({ write, at }) => {
    const stored = (operations[write - 1]?.record?.replicas ?? [])
      .filter(({ outcome }) => outcome === "answered" || outcome === "late");
    return Math.max(at, ...stored.map(({ endedAt }) => endedAt));
  });
  const readRepairs = replication.readRepairs.filter((each) => each.key === key).map(({ at }) => {
    const sent = payloads.findIndex((each, i) => each?.key === key && messages.sentAt[i] === at);
    return (messages.endedAt[sent] ?? at) + STORE_US;
  });
  const markTimes = marks.filter((mark) =>
    mark.kind === "fault" || mark.kind === "change" || (mark.kind === "handoff" && mark.key === key)
  ).map(({ at }) => at);
  const walks = comparisonsFor(run, key).flatMap(({ at, descents, crossings, endedAt }) => [
    at,
    ...descents.map(({ answeredAt }) => answeredAt),
    ...crossings.filter((each) => each.key === key).map(({ sentAt }) => sentAt),
    endedAt + STORE_US,
  ]);
  return [...new Set([...writes, ...readRepairs, ...markTimes, ...walks])]
    .filter((at) => at <= run.shownUntil).toSorted((a, b) => a - b);
}

/**
 * Returns the last time up to `at` when the key was written or a fault destroyed data on an owner's
 * disk, or -1. Either can make the key's copies differ.
 */
function changedAt(
  { replication, scenario }: RunView,
  { key, owners }: KeyPath,
  at: number,
): number {
  const writes = replication.versions.filter((each) => each.key === key).map((each) => each.at);
  const losses = scenario.faults
    .filter((fault) =>
      FAULTS[fault.kind].destroys && "node" in fault && owners.includes(fault.node)
    )
    .map(({ atMs }) => atMs * 1_000);
  return Math.max(-1, ...[...writes, ...losses].filter((each) => each <= at));
}

/**
 * Returns when the key's repair is complete. Other pairs of owners may still be at work after this
 * comparison ends.
 */
function settledAt({ replication }: RunView, key: string, { at, endedAt }: Comparison): number {
  const beside = replication.comparisons.filter((each) =>
    each.at <= endedAt && at <= each.endedAt && each.crossings.some((sent) => sent.key === key)
  );
  return Math.max(endedAt, ...beside.map((each) => each.endedAt)) + STORE_US;
}

/** Returns the trees at the time of a frame. `path` must be that frame's path to the key. */
export function treesOf(run: RunView, { at }: Frame, path: KeyPath): Trees {
  const { key, owners } = path;
  const { comparison, two } = comparisonToShow(run, path, at);
  const pair = run.processes.filter((id) => two.includes(id));
  const crossings = (comparison?.crossings ?? []).filter(({ sentAt }) => sentAt <= at);
  const rows = path.rows.map(({ branches, place }, level): Row => {
    const found = comparison && foundIn(comparison, path, level, at);
    return {
      place,
      branches: branches.map((branch) => {
        const hashes = pair.map((id) => branch.hashes[owners.indexOf(id)] ?? "");
        const isEqual = hashes[0] === hashes.at(-1);
        return { ...branch, hashes, isEqual, verdict: verdictOn(branch, isEqual, found) };
      }),
    };
  });
  const answered = (comparison?.descents ?? []).filter(({ answeredAt }) => answeredAt <= at);
  // The count starts at 1 for the root's hash, which was sent before the first descent.
  const hashCount = answered.reduce((sum, each) => sum + each.hashCount, comparison ? 1 : 0);
  const root = rows[0]?.branches[0] as ComparedBranch;
  return {
    key,
    pair,
    rows,
    root,
    comparison,
    hashCount,
    crossings,
    since: changedAt(run, path, at),
  };
}

/**
 * Returns the comparison to draw, and its two owners. A comparison stays until the key's copies
 * change again, or its outcome is out of date. If there is none, the two owners are those that will
 * be compared next.
 */
function comparisonToShow(
  run: RunView,
  path: KeyPath,
  at: number,
): { readonly comparison: Comparison | undefined; readonly two: readonly string[] } {
  const { key, grid, owners, rows } = path;
  const hashOn = (id = ""): TreeHash | undefined =>
    rows.at(-1)?.branches.find((branch) => branch.id === key)?.hashes[owners.indexOf(id)];
  const differ = ([one, other]: readonly string[]): boolean => hashOn(one) !== hashOn(other);
  const odd = owners.findLast((id) => differ([id, ...owners]));
  const since = changedAt(run, path, at);
  const current = comparisonsFor(run, key).filter((each) =>
    each.grid === grid && each.pair.every((id) => owners.includes(id)) && each.endedAt >= since
  );
  const last = current.findLast((each) => each.at <= at);
  const stays = last !== undefined &&
    (at <= settledAt(run, key, last) || (last.hasFailed ? differ(last.pair) : odd === undefined));
  if (stays) return { comparison: last, two: last.pair };
  const next = current.find((each) => each.at > at && (odd === undefined || differ(each.pair)));
  const two = next?.pair ?? [...owners.slice(0, 1), odd ?? owners.at(-1) ?? ""];
  return { comparison: undefined, two };
}

/**
 * Returns the ids of the branches at `level` that the comparison finds to differ. Null until their
 * hashes arrive.
 */
function foundIn(
  { descents, crossings }: Comparison,
  { rows }: KeyPath,
  level: number,
  at: number,
): readonly Branch["id"][] | null {
  const depth = rows.length - 2;
  const from = (wanted: number) => descents.filter((each) => (each.level ?? depth) === wanted);
  const above = rows[level - 1];
  const parent = above?.branches[above.place]?.id;
  const hasArrived = above === undefined ||
    from(level - 1).some(({ differing, answeredAt }) =>
      answeredAt <= at && differing.includes(parent as number)
    );
  if (!hasArrived) return null;
  if (level > depth) return crossings.map(({ key }) => key);
  return from(level).flatMap(({ differing }) => differing);
}

function verdictOn(
  { id }: Branch,
  isEqual: boolean,
  found: readonly Branch["id"][] | null | undefined,
): Verdict {
  if (found === undefined) return "idle";
  if (found === null) return "ahead";
  if (!isEqual) return "found";
  return found.includes(id) ? "repaired" : "equal";
}

export function keysSentIn({ crossings }: Trees): number {
  return new Set(crossings.map(({ key }) => key)).size;
}

export function areApart({ groups }: Frame, pair: readonly string[]): boolean {
  return groups.filter((side) => side.some((id) => pair.includes(id))).length > 1;
}

export function describeTrees(run: RunView, frame: Frame, trees: Trees): string {
  const { pair, rows, root, comparison, hashCount } = trees;
  if (pair.length < 2) return "With N = 1 there is no second owner to compare with.";
  if (comparison === undefined) {
    return root.isEqual ? describeEqual(run, frame, trees) : describeDifference(run, frame, trees);
  }
  if (root.isEqual) {
    const saving = hashCount <= root.keyCount
      ? "One equal hash has settled each grey branch."
      : `Here, listing the ${plural(root.keyCount, "key")} would have been cheaper.`;
    return `The roots are equal again. ${saving}`;
  }
  if (comparison.hasFailed && frame.at >= comparison.endedAt) {
    return "A message was lost or refused, so the owners must start again.";
  }
  if (frame.at >= comparison.endedAt && isKeyEqual(trees)) {
    return "The key is repaired. The roots differ because of another key.";
  }
  const sent = keysSentIn(trees);
  if (sent > 0) {
    return `The owners merge their copies of only what differs: ${plural(sent, "key")}.`;
  }
  const levels = rows.slice(0, -1);
  const reached = levels.filter(({ branches }) => branches[0]?.verdict !== "ahead").length;
  if (rows.at(-1)?.branches[0]?.verdict !== "ahead") return "In that leaf, they compare the keys.";
  return `The owners have followed the difference through ${reached} of ${levels.length} levels.`;
}

function isKeyEqual({ key, rows }: Trees): boolean {
  return rows.at(-1)?.branches.find(({ id }) => id === key)?.isEqual ?? true;
}

function describeEqual(run: RunView, { at }: Frame, { key, since }: Trees): string {
  const isRecent = (each: { readonly at: number; readonly key?: string }): boolean =>
    each.key === key && since <= each.at && each.at <= at;
  const byHint = run.marks.some((mark) => mark.kind === "handoff" && isRecent(mark));
  const byRead = run.replication.readRepairs.some(isRecent);
  if (!byHint && !byRead) return "Equal roots mean equal data.";
  const single = byHint ? "A hint" : "A read repair";
  const repairs = byHint && byRead ? "A hint and a read repair" : single;
  return `${repairs} came first, so the trees have nothing to find.`;
}

function describeDifference({ scenario }: RunView, frame: Frame, trees: Trees): string {
  const { pair } = trees;
  const away = frame.nodes.find(({ id, state }) => pair.includes(id) && state !== "up");
  if (isKeyEqual(trees)) return "The roots differ because of another key.";
  if (scenario.config.antiEntropyIntervalMs === 0) {
    return "The roots differ, but anti-entropy is off.";
  }
  if (away !== undefined) return `The roots differ, but ${away.id} is ${away.state}.`;
  if (areApart(frame, pair)) return "The roots differ, but the split hides that.";
  return "Different roots mean different data.";
}
