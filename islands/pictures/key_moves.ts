/** Computes which copies of a run's keys get a new owner through the run's latest join or leave. */
import { type Span, spanOf } from "../../components/ring/track_geometry.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Token } from "../../lib/dynamo/ring/ring_state.ts";
import { storedIndexOf, storedKeysOf } from "../../lib/simulation/scenario/stored_keys.ts";
import { holdersOf } from "../../lib/simulation/time_machine/frame.ts";
import type { RingChange } from "../../lib/simulation/time_machine/replication.ts";
import type { Payload, RunView } from "../time_machine/protocol.ts";
import type { Instant } from "./parts.tsx";
import { ringOfTokens } from "./token_ring.tsx";

interface KeyMove {
  readonly key: string;
  readonly from: string;
  readonly to: string;
}

export interface KeyMoves {
  /** Every token that the ring has had so far, oldest first. */
  readonly everyToken: readonly Token[];
  readonly ring: Ring;
  readonly change: RingChange | undefined;
  /** The ranges that the joining node owns, or that the leaving node owned. */
  readonly spans: readonly Span[];
  /**
   * The number of copies that existed at the time of the change. `moves` lists those that must
   * move.
   */
  readonly copies: number;
  readonly moves: readonly KeyMove[];
  /**
   * The number of copies that would move if a key's first owner were its hash mod the number of
   * nodes.
   */
  readonly movesByMod: number;
}

/**
 * Returns the moves among the first `n` owners of these keys, at the time `at` (virtual µs). Nodes
 * learn of a change one by one, and the sides of a split may know different changes. So the ring is
 * built from all changes that any node knows.
 */
export function keyMovesOf(run: RunView, at: number, keys: readonly string[], n: number): KeyMoves {
  const { replication, processes } = run;
  const changes = replication.changes.filter((each) => each.at <= at);
  const everyToken = [
    ...replication.firstRing.tokens,
    ...changes.flatMap(({ isJoin, member, planned }) =>
      planned.tokens.filter(({ owner }) => isJoin && owner === member)
    ),
  ];
  const membersAfter = (done: readonly RingChange[]) =>
    processes.filter((id) =>
      done.findLast(({ member }) => member === id)?.isJoin ??
        replication.firstRing.members.some((member) => member.id === id)
    );
  const old = membersAfter(changes.slice(0, -1));
  const members = membersAfter(changes);
  const ringOf = (ids: readonly string[]) =>
    ringOfTokens(everyToken.filter(({ owner }) => ids.includes(owner)), n);
  const oldRing = ringOf(old);
  const ring = ringOf(members);
  const change = changes.at(-1);
  const written = keys.filter((key) =>
    storedIndexOf(key, run.scenario.stored) >= 0 ||
    replication.versions.some((each) => each.key === key && each.at < (change?.at ?? 0))
  );
  const byMod = (key: string, ids: readonly string[]) => {
    const first = Number(BigInt(`0x${positionOf(key)}`) % BigInt(ids.length));
    return [...ids, ...ids].slice(first, first + n);
  };
  const larger = change?.isJoin ? ring : oldRing;
  return {
    everyToken,
    ring,
    change,
    spans: larger.rangesOf(change?.member ?? "").map((range) => spanOf(larger, range)),
    copies: n * written.length,
    moves: written.flatMap((key) =>
      movesOf(key, oldRing.primariesOfKey(key), ring.primariesOfKey(key))
    ),
    movesByMod: written.flatMap((key) => movesOf(key, byMod(key, old), byMod(key, members))).length,
  };
}

function movesOf(key: string, was: readonly string[], is: readonly string[]): KeyMove[] {
  const former = was.filter((id) => !is.includes(id));
  return is.filter((id) => !was.includes(id)).map((to, i) => ({ key, from: former[i] ?? to, to }));
}

/**
 * True if a message carries a copy that no client has asked for, as a transfer or a repair does.
 */
export function isTransfer(payload: Payload | null | undefined): boolean {
  return payload?.operation === 0 && payload.writes.length > 0;
}

/**
 * Returns the keys whose moves can be drawn: those stored at the start, and those whose writes the
 * run recorded.
 */
export function followedKeys({ scenario, replication }: RunView): string[] {
  const written = replication.versions.map(({ key }) => key);
  return [...new Set([...written, ...storedKeysOf(scenario.stored)])];
}

/** True if any remaining machine has the key on its disk. */
export function isHeld(key: string, { run, frame }: Omit<Instant, "item">): boolean {
  const holders = holdersOf(key, frame, run.scenario.stored);
  return frame.nodes.some(({ id, state }) => state !== "gone" && holders.includes(id));
}

/** True if the move's new owner has the key on its disk. */
export function hasArrived({ key, to }: KeyMove, { run, frame }: Omit<Instant, "item">): boolean {
  return holdersOf(key, frame, run.scenario.stored).includes(to);
}
