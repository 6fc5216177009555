/**
 * The core's guards, each as a bug: in the planted copy, the guard lets everything pass. They need no
 * proofs, as `lib/dynamo/types/guards.ts` says what each prevents.
 */
import { type Guard, GUARDS } from "../../lib/dynamo/types/guards.ts";
import type { Mistake } from "./proofs.ts";

/** The guards that mostly prevent the same harm, and are therefore switched off with it. */
const COVERS: Partial<Record<Guard, readonly Guard[]>> = {
  "answer-outdated": ["copy-outdated"],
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
  if (covers === undefined) return without([name]);
  // A seed that fails without the covers alone has not shown that this guard is needed.
  return { ...without([name, ...covers]), name, baseline: without(covers) };
});
