/** The texts of the ring's caption and labels, about a key's owners and about hints. */
import type { NodeState } from "../../contract/api.ts";
import type { HintQueue } from "../../contract/cluster/repairs.ts";
import { stateWord } from "../../contract/cluster/state_word.ts";
import { listed, plural, shorten, wordFor } from "../../lib/text/format.ts";
import type { KeyOnRing, RingNode } from "./ring_geometry.ts";

export type HeldHints = readonly Pick<HintQueue, "holder" | "target" | "count">[];

export function isDown({ state }: RingNode): boolean {
  return state !== "running" && state !== "elsewhere";
}

/**
 * Says in a sentence which nodes own the key, and which of them are down. It does not say that they
 * hold the key, because that is not known here.
 */
export function describeOwners(
  { key, preferenceList }: Pick<KeyOnRing, "key" | "preferenceList">,
  nodes: readonly RingNode[],
): string {
  const owners = preferenceList.filter(({ primary }) => primary).map(({ id }) => id);
  const away = nodes.filter((node) => owners.includes(node.id) && isDown(node));
  const byState = Map.groupBy(away, ({ state }) => stateWord(state as NodeState));
  const but = [...byState].map(([word, some]) => {
    const verb = word === "no reply"
      ? wordFor(some.length, "gives", "give")
      : wordFor(some.length, "is", "are");
    return `; ${listed(some.map(({ id }) => id))} ${verb} ${word}`;
  }).join("");
  return `“${shorten(key, 20)}” belongs to ${listed(owners)}${but}.`;
}

/** Returns the caption that explains the ring's `n` concentric tracks. */
export function describeTracks(n: number): string {
  const tracks = n === 1 ? "The track shows" : "Each track shows one copy and";
  return `Outside: the hashes from 0 to 2¹²⁸, clockwise. ${tracks} who owns it.`;
}

/**
 * Says in a sentence which nodes keep hints for which, over all keys. Returns null if there are no
 * hints.
 */
export function describeHolders(hints: HeldHints): string | null {
  if (hints.length === 0) return null;
  const holders = [...new Set(hints.map(({ holder }) => holder))];
  const targets = [...new Set(hints.map(({ target }) => target))].toSorted();
  const total = totalOf(hints);
  const who = holders.length === 1
    ? `${holders[0]} keeps`
    : `${holders.length > 3 ? `${holders.length} nodes` : listed(holders)} keep`;
  const what = `${plural(total, "hint")}: ${wordFor(total, "a write", "writes")}`;
  const when = wordFor(targets.length, "it is", "they are");
  return `${who} ${what} to hand to ${listed(targets)} when ${when} back.`;
}

/** Returns a node's label such as "4 hints for n2", or null if the node keeps no hints. */
export function hintLabel(hints: HeldHints, id: string): string | null {
  const own = hints.filter(({ holder }) => holder === id);
  if (own.length === 0) return null;
  return plural(totalOf(own), "hint") + (own.length === 1 ? ` for ${own[0]?.target}` : "");
}

function totalOf(hints: HeldHints): number {
  return hints.reduce((sum, { count }) => sum + count, 0);
}
