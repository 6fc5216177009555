/**
 * Derives from the membership which node should hold each token (SOSP 2007, section 6.2).
 *
 * Under `equal-partitions`, the tokens are fixed partitions that change owners. Under the other
 * partitionings, each node has tokens of its own. They usually vanish when the node begins to leave
 * or is removed, but a node that replaces it takes them over.
 */
import type { Position } from "../ring/position.ts";
import type { Token } from "../ring/ring_state.ts";
import type { NodeId } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";
import { compareText } from "../util/compare.ts";
import { initialIndexOf } from "./initial_index.ts";
import type { MemberEntry } from "./membership_state.ts";

/** Returns the planned tokens, sorted by position. `moved` has the partitions with new owners. */
export function plannedTokens(
  initialConfig: InitialClusterConfig,
  entries: readonly MemberEntry[],
  moved: ReadonlyMap<Position, Token>,
): Token[] {
  const { ring } = initialConfig;
  const staying = entries.filter(({ memberStatus }) => memberStatus === "member");
  if (ring.partitioning === "equal-partitions") {
    const tokens = ring.tokens.map((token) => moved.get(token.position) ?? token);
    return staying.length > 0 ? tokens : withoutFormer(tokens, entries);
  }
  const { positionsOf, tokens: initial } = initialIndexOf(initialConfig);
  const own = ({ member: { id }, tokens }: MemberEntry) => tokens ?? positionsOf.get(id) ?? [];
  const owners = new Map<Position, NodeId>();
  for (const entry of staying) {
    const { id } = entry.member;
    for (const position of own(entry)) {
      // Concurrent plans may have replaced one node with two newcomers, which then claim the same
      // tokens. The lower id wins.
      const other = owners.get(position);
      if (other === undefined || id < other) owners.set(position, id);
    }
  }
  if (owners.size === 0) {
    const { id } = lastOne(entries).member;
    for (const position of initial.keys()) owners.set(position, id);
  }
  return [...owners].toSorted(([a], [b]) => compareText(a, b)).map(([position, owner]) => {
    const known = initial.get(position);
    return known?.owner === owner ? known : { position, owner, epoch: 1 };
  });
}

/**
 * Returns the partitions' tokens when all members are leaving or gone. No node would reassign the
 * partitions of former members then, so {@link lastOne} gets them. Leaving nodes keep their own.
 */
function withoutFormer(tokens: readonly Token[], entries: readonly MemberEntry[]): Token[] {
  const active = new Set(entries.filter(isActive).map(({ member }) => member.id));
  const { id } = lastOne(entries).member;
  return tokens.map((token) => active.has(token.owner) ? token : { ...token, owner: id });
}

/**
 * Returns the node that must hold tokens if no staying member has any, as when concurrent changes
 * told all to go. That is the member or leaving node with the lowest id, or else the lowest of all.
 */
function lastOne(entries: readonly MemberEntry[]): MemberEntry {
  const sorted = entries.toSorted((a, b) => compareText(a.member.id, b.member.id));
  const [first] = sorted;
  return sorted.find(isActive) ?? first as MemberEntry;
}

function isActive({ memberStatus }: MemberEntry): boolean {
  return memberStatus === "member" || memberStatus === "leaving";
}
