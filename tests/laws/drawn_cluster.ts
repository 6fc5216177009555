/** Draws the machines of a question, their settings, and the network between them. */
import { CONFIG_CHOICES } from "../../lib/dynamo/types/config.ts";
import type { Dice, Json } from "./dice.ts";

export const ZONES: readonly string[] = ["eu", "us", "asia"];

const SETTINGS = {
  ...CONFIG_CHOICES,
  cluster: ["shop"],
  sloppy: [true, false],
  readRepair: [true, false],
  patienceMs: [20, 60],
  adaptiveGossip: [true],
  phiThreshold: [2, 12],
  phiWindow: [10],
  hintsMax: [0, 5],
  hintTtlMs: [500],
  handoffIntervalMs: [100, 3_000],
  tombstoneGraceMs: [2_000],
  antiEntropyKeysMax: [1, 64],
  storageSlowMs: [5, 500],
  handoffSendMax: [1, 64],
  handoffReceiveMax: [1, 4],
  transfersMax: [1, 16],
  transferKeysMax: [1, 64],
  requestsMax: [4, 64],
  requestBytesMax: [5_000, 1_000_000],
  siblingsMax: [3, 1_000],
  siblingsWarn: [2],
  siblingBytesMax: [2_000, 100_000],
};

export function nodeIds(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `n${i + 1}`);
}

export function drawQuorums(dice: Dice, n: number): Record<"n" | "r" | "w", number> {
  // A quorum of 1 is drawn more often, because only small quorums read stale values.
  const quorum = (): number => dice.chance(0.25) ? 1 : dice.integer(1, n);
  return { n, r: quorum(), w: quorum() };
}

/**
 * Draws all settings except those that start background work. Rings are small, to keep runs short.
 */
export function drawSettings(dice: Dice, n: number): Json {
  return {
    ...drawQuorums(dice, n),
    timeoutMs: dice.oneOf(100, 400, 1_000),
    partitions: dice.oneOf(12, 32),
    tokensPerNode: dice.oneOf(1, 4),
    ...dice.someOf(0.15, { ...SETTINGS, pr: [1, n], pw: [1, n] }),
  };
}

export function drawBackground(dice: Dice): Json {
  return dice.someOf(0.5, {
    sloppy: [true],
    hintedHandoff: [true],
    gossipIntervalMs: [200, 1_000],
    antiEntropyIntervalMs: [500, 2_000],
    scrubIntervalMs: [1_000],
    reapIntervalMs: [1_000],
  });
}

export function drawMembers(dice: Dice, ids: readonly string[], hasZones: boolean): Json[] {
  return ids.map((id, i) => ({
    id,
    ...dice.someOf(0.2, { weight: [0.5, 2] }),
    ...hasZones && { zone: ZONES[i % ZONES.length] },
  }));
}

export function drawLatency(dice: Dice): string {
  const all = `all=${dice.delay(dice.oneOf(0.5, 2, 5))}`;
  if (dice.chance(0.6)) return all;
  return dice.oneOf(
    dice.delay(2),
    `W=${dice.delay(10)};A,R,S=${dice.delay(1)};other=${dice.delay(1)}`,
    `${all};remote=5`,
    `${all};far=${dice.delay(10)}`,
    "all=LNKD-DISK",
  );
}

/**
 * Draws the latencies between zones. One pair of zones may have a different latency in each
 * direction.
 */
export function drawZones(dice: Dice): Json {
  return {
    eu: { us: dice.lightDelay(8), asia: dice.lightDelay(20) },
    us: { asia: dice.lightDelay(16), ...dice.someOf(0.3, { eu: ["4"], us: ["1"] }) },
  };
}
