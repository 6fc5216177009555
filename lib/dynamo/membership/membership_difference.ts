/**
 * Finds the differences between two nodes' views of the membership. Each entry belongs to one of
 * 256 *parts*, chosen by its id or position, and each part has a digest. Two nodes compare their
 * digests, and exchange only the entries of the parts that differ. In a cluster of 1,000 nodes, one
 * changed entry then costs a few kilobytes, while the whole view can have hundreds of kilobytes.
 */
import { digest64 } from "../util/digest.ts";
import { fingerprintOfAll } from "../util/fingerprint.ts";
import type { MembershipState } from "./membership_state.ts";

/**
 * The digests of the non-empty parts into which the membership is divided, in the order of the
 * parts. Each part takes 18 hex digits: two for its number and 16 for its digest.
 */
export type PartDigests = string;

/** The parts in which two views of the membership differ, and one node's entries in those parts. */
export interface MembershipDifference {
  readonly parts: readonly number[];
  readonly state: MembershipState;
}

const PARTS = 256;
/** The number of the part of the membership whose digest also covers the reaping era. */
const ERA_PART = 0;
const DIGEST_LENGTH = 18;
export const PART_DIGESTS_LENGTH_MAX = PARTS * DIGEST_LENGTH;

/** Caches the digests of each membership state, which is immutable and is compared many times. */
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

/**
 * Compares two nodes' digests of the membership. Returns the numbers of the parts whose digests
 * differ, or that only one of the nodes has.
 */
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

/**
 * Returns the membership entries in the given parts, except those that the peer has `sent`. With
 * `ERA_PART`, a reaping era above the peer's is returned too, with the record of any restores.
 */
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

export function partOfId(id: string): number {
  return digest64(id).low % PARTS;
}

function partOfPosition(position: string): number {
  return parseInt(position.slice(0, 2), 16);
}
