/**
 * Makes a cluster's initial ring, and gives a joining node its tokens (SOSP 2007, sections 4.2 and
 * 6.2). The initial ring is made when the cluster is founded, and is then stored as data.
 * `ring.ts` explains what tokens mean.
 */
import { clusterConfig, ConfigError } from "../types/config.ts";
import type { NodeId } from "../types/ids.ts";
import { below, type Random } from "../types/random.ts";
import { compareText } from "../util/compare.ts";
import { boundaryOf, type Position } from "./position.ts";
import { takePartitions } from "./rebalance.ts";
import type { Partitioning, RingMember, RingState, Token } from "./ring_state.ts";

interface InitialRingPlan {
  readonly partitioning: Partitioning;
  /** Q, the number of equal partitions; ignored under `random-tokens`. */
  readonly partitions: number;
  /** The number of tokens of a node of weight 1; ignored under `equal-partitions`. */
  readonly tokensPerNode: number;
  /**
   * N, the number of replicas. Under `equal-partitions`, any N neighbouring partitions should go to
   * distinct nodes.
   */
  readonly n: number;
}

/**
 * Returns a ring with the founders' tokens. The same state of `random` gives the same ring. Under
 * `equal-partitions`, throws `ConfigError` if there are fewer partitions than nodes.
 */
export function makeInitialRing(
  members: readonly RingMember[],
  plan: InitialRingPlan,
  random: Random,
): RingState {
  if (members.length === 0) throw new Error("Cannot make a ring without members");
  if (plan.partitioning === "equal-partitions" && plan.partitions < members.length) {
    throw new ConfigError(
      `partitions must be at least the number of nodes, ${members.length}, for each to own one: current value is ${plan.partitions}`,
    );
  }
  const sorted = sortedById(members);
  const tokens = plan.partitioning === "equal-partitions"
    ? dealPartitions(sorted, plan.partitions, plan.n, random)
    : sorted.flatMap((member) => drawTokens(member, plan.tokensPerNode, random));
  return {
    partitioning: plan.partitioning,
    partitions: plan.partitioning === "random-tokens" ? 0 : plan.partitions,
    tokens: sortedByPosition(tokens),
    members: sorted,
    // The rule that spreads replicas over zones in rounds matters only above N = 3.
    ...plan.n > 3 && { zoneRule: "rounds" },
  };
}

/**
 * Returns the ring after `member` has joined. Under `equal-partitions`, the member takes partitions
 * from other nodes to even out the replicas (`rebalance.ts`). Otherwise the member draws random
 * tokens. No other token changes.
 */
export function joinRing(
  ring: RingState,
  member: RingMember,
  tokensPerNode: number,
  random: Random,
  n: number = clusterConfig().n,
): RingState {
  if (ring.members.some((known) => known.id === member.id)) {
    throw new Error(`Cannot join node '${member.id}': it is a member already`);
  }
  const members = sortedById([...ring.members, member]);
  const tokens = ring.partitioning === "equal-partitions"
    ? takePartitions({ ...ring, members }, member.id, n, random)
    : [...ring.tokens, ...drawTokens(member, tokensPerNode, random)];
  return { ...ring, members, tokens: sortedByPosition(tokens) };
}

/**
 * Returns how many partitions each member should hold: shares by weight, of which those with the
 * largest remainders are rounded up. Each member gets at least one partition if there are enough.
 */
export function fairShares(
  members: readonly RingMember[],
  partitions: number,
): Map<NodeId, number> {
  const total = members.reduce((sum, member) => sum + member.weight, 0);
  const exact = members.map((member) => ({
    id: member.id,
    share: partitions * member.weight / total,
  }));
  const shares = new Map(exact.map(({ id, share }) => [id, Math.floor(share)]));
  let left = partitions - [...shares.values()].reduce((sum, share) => sum + share, 0);
  const byRemainder = exact.toSorted((a, b) =>
    b.share % 1 - a.share % 1 || compareText(a.id, b.id)
  );
  for (const { id } of byRemainder) {
    if (left === 0) break;
    shares.set(id, shares.get(id) as number + 1);
    left--;
  }
  if (partitions >= members.length) giveEachOne(shares);
  return shares;
}

/**
 * Gives each node without a partition one from the node that has the most. A node without a
 * partition is in no preference list, so a key could otherwise have fewer than N owners.
 */
function giveEachOne(shares: Map<NodeId, number>): void {
  for (const [id, share] of shares) {
    if (share > 0) continue;
    const richest = [...shares].reduce((most, next) => next[1] > most[1] ? next : most);
    shares.set(richest[0], richest[1] - 1);
    shares.set(id, 1);
  }
}

/** A member, and how many partitions it has yet to get. */
interface Hand {
  readonly id: NodeId;
  readonly zone: string | undefined;
  left: number;
}

function dealPartitions(
  members: readonly RingMember[],
  partitions: number,
  n: number,
  random: Random,
): Token[] {
  const shares = fairShares(members, partitions);
  const hands = members.map(({ id, zone }): Hand => ({ id, zone, left: shares.get(id) as number }));
  const dealt: Hand[] = [];
  for (let index = 0; index < partitions; index++) {
    // The ring wraps around, so the last partitions are also neighbours of the first ones.
    const ahead = Math.max(0, index + n - partitions);
    const near = [...dealt.slice(Math.max(0, index - n + 1)), ...dealt.slice(0, ahead)];
    dealt.push(nextOwner(hands, near, random));
  }
  return dealt.map(({ id }, i) => ({ position: boundaryOf(i, partitions), owner: id, epoch: 1 }));
}

/**
 * Chooses the owner of the next partition among the nodes that still need one. If possible, the
 * choice avoids the owners of the `near` partitions, and then their zones. Among equally good
 * nodes, the one that needs the most partitions wins, and `random` breaks ties.
 */
function nextOwner(hands: readonly Hand[], near: readonly Hand[], random: Random): Hand {
  const nearZones = near.map(({ zone }) => zone);
  let best: Hand[] = [];
  let leastPenalty = Infinity;
  let mostLeft = 0;
  for (const hand of hands) {
    const { zone, left: count } = hand;
    // Skip nodes that cannot win, because checking all nodes' neighbours is slow in a large
    // cluster.
    if (count === 0 || (leastPenalty === 0 && count < mostLeft)) continue;
    const isInNearZone = zone !== undefined && nearZones.includes(zone);
    const penalty = near.includes(hand) ? 2 : isInNearZone ? 1 : 0;
    if (penalty < leastPenalty || (penalty === leastPenalty && count > mostLeft)) {
      best = [hand];
      leastPenalty = penalty;
      mostLeft = count;
    } else if (penalty === leastPenalty && count === mostLeft) best.push(hand);
  }
  const owner = best[below(random, best.length)] as Hand;
  owner.left--;
  return owner;
}

function drawTokens(member: RingMember, tokensPerNode: number, random: Random): Token[] {
  const count = Math.max(1, Math.round(tokensPerNode * member.weight));
  return Array.from({ length: count }, () => ({
    position: randomPosition(random),
    owner: member.id,
    epoch: 1,
  }));
}

function randomPosition(random: Random): Position {
  return Array.from({ length: 4 }, () => random.uint32().toString(16).padStart(8, "0")).join("");
}

function sortedById(members: readonly RingMember[]): RingMember[] {
  return members.toSorted((a, b) => compareText(a.id, b.id));
}

function sortedByPosition(tokens: readonly Token[]): Token[] {
  return tokens.toSorted((a, b) => compareText(a.position, b.position));
}
