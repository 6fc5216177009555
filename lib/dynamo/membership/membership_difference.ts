/**
 * What differs between two nodes' views of the membership, found by *parts*: each entry belongs to one
 * of 256 parts by its id or position, and a part has a digest. Two nodes compare digests and exchange
 * the entries of the parts that differ. In a cluster of 1,000 nodes one change costs a few kilobytes
 * where the whole view has hundreds.
 */
import { digest64 } from "../util/digest.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";
import type { MembershipState } from "./membership_state.ts";

/** For each part with entries, in order: two hex digits of its number and 16 of its digest. */
export type PartDigests = string;

/** All that one node knows in the parts in which another one's view differs. */
export interface MembershipDifference {
  readonly parts: readonly number[];
  readonly state: MembershipState;
}

const PARTS = 256;
/** The era is in this part, as if it were an entry. */
const ERA_PART = 0;
const DIGEST_LENGTH = 18;
export const PART_DIGESTS_LENGTH_MAX = PARTS * DIGEST_LENGTH;

/** States never change, and are compared many times. */
const known = new WeakMap<MembershipState, PartDigests>();

export function partDigestsOf(state: MembershipState): PartDigests {
  const remembered = known.get(state);
  if (remembered !== undefined) return remembered;
  const entries: object[][] = Array.from({ length: PARTS }, () => []);
  const { members, tokens, registers, era } = state;
  if (era !== undefined) entries[ERA_PART]?.push({ era });
  for (const entry of members) entries[partOfId(entry.member.id)]?.push(entry);
  for (const entry of tokens) entries[partOfPosition(entry.position)]?.push(entry);
  for (const entry of registers) entries[partOfPosition(entry.start)]?.push(entry);
  const digests = entries.flatMap((part, number) =>
    part.length === 0 ? [] : [number.toString(16).padStart(2, "0") + fingerprintOfAll(part)]
  ).join("");
  known.set(state, digests);
  return digests;
}

/** The parts whose digests differ. */
export function differingParts(one: PartDigests, other: PartDigests): number[] {
  const theirs = digestsByPart(other);
  const differing: number[] = [];
  for (const [part, digest] of digestsByPart(one)) {
    if (theirs.get(part) !== digest) differing.push(part);
    theirs.delete(part);
  }
  return [...differing, ...theirs.keys()];
}

function digestsByPart(digests: PartDigests): Map<number, string> {
  const pairs = [...digests.matchAll(/(..)(.{16})/g)];
  return new Map(pairs.map(([, part = "", digest = ""]) => [parseInt(part, 16), digest]));
}

/** The entries in these parts, without those that the other side has sent itself. */
export function entriesIn(
  state: MembershipState,
  parts: readonly number[],
  sent: MembershipState = { members: [], tokens: [], registers: [] },
): MembershipState {
  const wanted = new Set(parts);
  const theirs = new Set(
    [...sent.members, ...sent.tokens, ...sent.registers].map((entry) => fingerprintOfAll([entry])),
  );
  const isNews = (entry: object) => theirs.size === 0 || !theirs.has(fingerprintOfAll([entry]));
  const { era = 0, restored } = state;
  const isNewEra = wanted.has(ERA_PART) && era > (sent.era ?? 0);
  return {
    ...(isNewEra ? { era, ...restored && { restored } } : {}),
    members: state.members.filter((entry) =>
      wanted.has(partOfId(entry.member.id)) && isNews(entry)
    ),
    tokens: state.tokens.filter((entry) =>
      wanted.has(partOfPosition(entry.position)) && isNews(entry)
    ),
    registers: state.registers.filter((entry) =>
      wanted.has(partOfPosition(entry.start)) && isNews(entry)
    ),
  };
}

export function isEmptyState(state: MembershipState): boolean {
  return Object.values(state).flat().length === 0;
}

/** The part that a member's entry belongs to. */
export function partOfId(id: string): number {
  return digest64(id).low % PARTS;
}

function partOfPosition(position: string): number {
  return parseInt(position.slice(0, 2), 16);
}
