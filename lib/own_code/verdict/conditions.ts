/** `cluster.sometimes`: conditions that a test wants to see true in at least one seed. */
import { plural } from "../../text/format.ts";
import type { Sandbox } from "../sandbox.ts";

/** Records a condition of the run. Throws for a condition that would be true by mistake. */
export function recordCondition(main: Sandbox, args: readonly unknown[]): void {
  const [label, condition] = args;
  const isLazy = typeof condition === "function" || typeof Object(condition).then === "function";
  if (typeof label !== "string" || args.length < 2 || isLazy) {
    const error = new TypeError(
      'sometimes needs a label and a value, as in sometimes("paid", status === 201). ' +
        "A function or a promise would always count as true, so call or await it",
    );
    // Fail the run directly as well, because a request handler would turn the error into a 500.
    main.fail(error);
    throw error;
  }
  if (!main.isOver && !main.conditions.get(label)) main.conditions.set(label, Boolean(condition));
}

/** Throws if a condition was true in no seed. `counts` has the number of such seeds by label. */
export function requireReached(counts: Readonly<Record<string, number>>, seeds: number): void {
  const never = Object.keys(counts).filter((label) => counts[label] === 0);
  if (never.length === 0) return;
  const lines = [
    `In ${plural(seeds, "seed")}, cluster.sometimes was never true for:`,
    ...never.map((label) => `- ${label}`),
    "So the test has not reached that case. Find out what prevents it, or run more seeds.",
  ];
  throw Object.assign(new Error(lines.join("\n")), { sometimes: counts });
}
