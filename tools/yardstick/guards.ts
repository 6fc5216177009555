/**
 * Turns each of the core's guards into a planted bug, in which the guard lets everything pass.
 * These bugs need no proofs, because `lib/dynamo/types/guards.ts` says what each guard prevents.
 * A guard that has a race is searched for in that race, because the fuzzer plays no races.
 */
import { type Guard, GUARDS } from "../../lib/dynamo/types/guards.ts";
import { drawRace, RACE_OF_GUARD } from "../../lib/simulation/races/races.ts";
import type { Mistake } from "./proofs.ts";

/**
 * Maps a guard to other guards that mostly prevent the same harm. Those would hide the guard's
 * absence, so they are switched off with it.
 */
const COVERS: Partial<Record<Guard, readonly Guard[]>> = {
  "answer-outdated": ["copy-outdated"],
  "disk-abandoned": ["era-skipped"],
  "disk-withheld": ["reader-ahead"],
  "lookup-other-ring": ["orphan-unconfirmed"],
  "reap-unsettled": ["reap-other-copy"],
};

function without(guards: readonly Guard[]): Mistake {
  return {
    name: guards.join("+"),
    file: "outbox.ts",
    text: "this.effects.guarded?.(name);",
    replacement: `if (${JSON.stringify(guards)}.includes(name)) return false;`,
  };
}

export const WITHOUT_GUARDS: readonly Mistake[] = GUARDS.map((name) => {
  const covers = COVERS[name];
  const race = RACE_OF_GUARD.get(name);
  const inRace = race === undefined ? {} : { scenarioOf: (seed: number) => drawRace(race, seed) };
  if (covers === undefined) return { ...without([name]), ...inRace };
  // A seed shows that this guard is needed only if it passes when just the covering guards are off.
  return { ...without([name, ...covers]), ...inRace, name, baseline: without(covers) };
});
