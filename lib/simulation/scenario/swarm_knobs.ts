/**
 * Draws small values for the core's internal limits, so that a run with a few keys takes the code
 * paths of a large cluster.
 */
import { FAN_OUT, FAN_OUTS } from "../../dynamo/repair/merkle.ts";
import { KNOBS, type Knobs } from "../../dynamo/types/knobs.ts";
import { pick } from "../../dynamo/types/random.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { chance } from "./swarm_faults.ts";

/**
 * The values to draw for each knob. A knob that is not listed, including a newly added one, is
 * drawn from 1 to 3. Only the knobs in `DRAWN_APART` have draws of their own.
 */
const VALUES: Partial<Record<string, readonly number[]>> = {
  // The smallest pages are drawn rarely, because background scans never end, and would then take
  // much of a run's time.
  pageRecords: [1, 3, 5, 5, 9],
  watchedMax: [64],
  timeoutsWatched: [12, 20],
  timeoutsPerEra: [1],
  moveTickMs: [20, 100, 100],
  recoveryTickMs: [50, 100],
  pollEveryMs: [200],
  livesSavedEveryMs: [300, 1_000],
} satisfies Partial<Record<keyof Knobs, number[]>>;

/**
 * The knobs at whose limit requests are refused. They are rarely made small, because a refused
 * request leaves little to check.
 */
const REFUSING: readonly string[] = ["forwardsMax", "changesPerKeyMax"] satisfies (keyof Knobs)[];

/**
 * The knobs that are drawn by generators of their own, so that the seeds that tests rely on keep
 * their other knobs.
 */
const DRAWN_APART: readonly string[] = [
  "treeFanOut",
  "largeRecordBytes",
  "clockOffsetMsMax",
] satisfies (keyof Knobs)[];

/**
 * Draws small values for a random subset of the knobs. With `isCalm`, no knob that could make a put
 * fail is changed.
 */
export function drawKnobs(random: SeededRandom, isCalm: boolean): Partial<Knobs> {
  const share = pick(random, [0, 0.3, 0.6, 0.9]);
  const refusingShare = isCalm ? 0 : share / 4;
  const names = Object.keys(KNOBS).filter((name) => !DRAWN_APART.includes(name))
    .filter((name) => chance(random, REFUSING.includes(name) ? refusingShare : share));
  return {
    ...Object.fromEntries(names.map((name) => [name, pick(random, VALUES[name] ?? [1, 2, 3])])),
    ...drawFanOut(random.child("tree"), share),
    ...drawLargeRecords(random.child("large records"), share),
    ...chance(random.child("clocks"), share) && { clockOffsetMsMax: 20_000 },
  };
}

function drawLargeRecords(random: SeededRandom, share: number): Partial<Knobs> {
  return chance(random, share / 3) ? { largeRecordBytes: pick(random, [1, 2, 3]) } : {};
}

function drawFanOut(random: SeededRandom, share: number): Partial<Knobs> {
  if (!chance(random, share / 3)) return {};
  return { treeFanOut: pick(random, FAN_OUTS.filter((each) => each !== FAN_OUT)) };
}
