/** Indexes the members and tokens of the initial configuration, so that lookups need no search. */
import type { Position } from "../ring/position.ts";
import type { Token } from "../ring/ring_state.ts";
import type { Member, NodeId } from "../types/ids.ts";
import type { InitialClusterConfig } from "../types/initial_config.ts";

interface InitialIndex {
  readonly ids: readonly NodeId[];
  readonly members: ReadonlyMap<NodeId, Member>;
  readonly tokens: ReadonlyMap<Position, Token>;
  readonly positionsOf: ReadonlyMap<NodeId, readonly Position[]>;
}

/** Caches one index for each configuration, which all simulated nodes of a cluster share. */
const indexes = new WeakMap<InitialClusterConfig, InitialIndex>();

export function initialIndexOf(initialConfig: InitialClusterConfig): InitialIndex {
  const known = indexes.get(initialConfig);
  if (known !== undefined) return known;
  const { members, ring: { tokens } } = initialConfig;
  const positionsOf = new Map<NodeId, Position[]>(members.map(({ id }) => [id, []]));
  for (const { owner, position } of tokens) positionsOf.get(owner)?.push(position);
  const made = {
    ids: members.map(({ id }) => id),
    members: new Map(members.map((member) => [member.id, member])),
    tokens: new Map(tokens.map((token) => [token.position, token])),
    positionsOf,
  };
  indexes.set(initialConfig, made);
  return made;
}
