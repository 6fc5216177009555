/** The Merkle trees of a key's range on two owners, and how far their comparison has come. */
import { FAN_OUT, MerkleTree, recordDigest } from "../../lib/dynamo/repair/merkle.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Comparison } from "../../lib/simulation/time_machine/comparisons.ts";
import { plural } from "../../lib/text/format.ts";
import type { RunView } from "../time_machine/protocol.ts";
import { type Instant, span } from "./parts.tsx";

/** After the last message of a comparison, a disk has this long to store the key, virtual µs. */
const STORE_US = 5_000;

/** The hashes that one message compares. */
export interface Level {
  /** Of each of the two owners. */
  readonly hashes: readonly (readonly string[])[];
  /** The one on the way to the key, and whether it is equal at present. */
  readonly place: number;
  readonly isEqual: boolean;
  /** The places at which the comparison has found a difference. */
  readonly found: readonly number[];
}

export interface Trees {
  /** With N = 1 there is only one. */
  readonly pair: readonly string[];
  /** From the root to the key's leaf. */
  readonly levels: readonly Level[];
  /** How many keys of the range the two hold. */
  readonly keyCount: number;
  /** What the comparison has sent so far. */
  readonly hashCount: number;
  readonly crossings: Comparison["crossings"];
}

/** All owners compare at about the same time, and an eye can follow only one pair: the first in the list. */
function oneAtATime(comparisons: readonly Comparison[]): Comparison[] {
  const followed: Comparison[] = [];
  for (const each of comparisons) {
    if (each.at > (followed.at(-1)?.endedAt ?? 0)) followed.push(each);
  }
  return followed;
}

/** The comparisons that send the key. Of those that overlap, the one that is first to deliver it. */
export function comparisonsFor({ replication }: RunView, key: string): Comparison[] {
  const deliveryOf = ({ crossings }: Comparison) =>
    crossings.findLast((each) => each.key === key)?.endedAt ?? Infinity;
  const sending = replication.comparisons.filter((each) => deliveryOf(each) < Infinity);
  return oneAtATime(sending.toSorted((a, b) => deliveryOf(a) - deliveryOf(b)));
}

export function treesOf(
  { run, frame, item }: Instant,
  comparisons: readonly Comparison[] = run.replication.comparisons,
): Trees {
  const ring = Ring.over(frame.ring.state, frame.ring.n);
  const range = ring.rangeOfKey(item);
  const owners = ring.primaries(range);
  const keys = frame.keys.filter(({ key }) => ring.rangeOfKey(key) === range);
  const trees = new Map(owners.map((id) => [id, new MerkleTree(ring.range(range))]));
  for (const { key, copies } of keys) {
    for (const { node, siblings } of copies) {
      trees.get(node)?.toggle(positionOf(key), recordDigest(key, siblings ?? []));
    }
  }

  // A comparison stays in sight until the key is written again, or another owner is left to repair.
  const { versions } = run.replication;
  const writtenAt = versions.findLast(({ key, at }) => key === item && at <= frame.at)?.at ?? 0;
  const differ = ([one = "", other = ""]: readonly string[]) =>
    trees.get(one)?.root() !== trees.get(other)?.root();
  const odd = owners.findLast((id) => differ([id, ...owners]));
  const ofRange = oneAtATime(
    comparisons.filter((each) =>
      each.grid === ring.grid && each.range === range && each.at >= writtenAt &&
      each.pair.every((id) => owners.includes(id))
    ),
  );
  const begun = ofRange.findLast(({ at, endedAt }) =>
    at <= frame.at && (odd === undefined || frame.at <= endedAt + STORE_US)
  );
  const next = ofRange.find(({ pair }) => odd === undefined || differ(pair));
  const two = (begun ?? next)?.pair ?? [owners[0], odd ?? owners.at(-1)];
  const pair = run.processes.filter((id) => two.includes(id));

  const shape = new MerkleTree(ring.range(range));
  const levels = span(0, shape.depth).map((level): Level => {
    const index = Math.floor(shape.leafOf(positionOf(item)) / FAN_OUT ** (shape.depth - level));
    const place = index % FAN_OUT;
    const compared = level === 0 ? [0] : span(index - place, index - place + FAN_OUT - 1);
    const hashes = pair.map((id) => compared.map((each) => trees.get(id)?.hash(level, each) ?? ""));
    const found = (begun?.descents ?? [])
      .filter((each) => (each.level ?? shape.depth) === level && each.at <= frame.at)
      .flatMap(({ differing }) => differing.map((each) => compared.indexOf(each)))
      .filter((each) => each >= 0);
    return { hashes, place, isEqual: hashes[0]?.[place] === hashes.at(-1)?.[place], found };
  });
  return {
    pair,
    levels,
    keyCount: keys.filter(({ copies }) => copies.some(({ node }) => pair.includes(node))).length,
    hashCount: (begun?.hashes ?? []).filter(({ at }) => at <= frame.at)
      .reduce((sum, { count }) => sum + count, 0),
    crossings: (begun?.crossings ?? []).filter(({ sentAt }) => sentAt <= frame.at),
  };
}

export function describeTrees({ pair, levels, crossings }: Trees): string {
  const found = levels.filter(({ found, place }) => found.includes(place)).length;
  const sent = plural(new Set(crossings.map(({ key }) => key)).size, "key");
  if (pair.length < 2) return "With N = 1 there is no second owner to compare with.";
  if (levels[0]?.isEqual) {
    return crossings.length === 0
      ? "Equal roots mean equal data."
      : "The roots are equal again. The hashes sent grow with the differences, hardly with the keys.";
  }
  if (crossings.length > 0) return `The owners send only what differs: ${sent}.`;
  if (levels.at(-1)?.isEqual) return "The roots differ because of a key in another branch.";
  return found === 0
    ? "Different roots mean different data."
    : `The owners have followed the difference through ${found} of ${levels.length} levels.`;
}
