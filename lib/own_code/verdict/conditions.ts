/** `cluster.sometimes`: conditions that a test wants to see true in at least one seed. */
import { plural } from "../../text/format.ts";
import type { Sandbox } from "../sandbox.ts";
import type { Warnings } from "../warnings.ts";

/** Records a condition of the run, and returns it. Throws for one that would be true by mistake. */
export function recordCondition(main: Sandbox, args: readonly unknown[]): boolean {
  const [label, condition] = args;
  if (typeof label !== "string" || args.length < 2 || Object(condition) === condition) {
    const error = new TypeError(
      'sometimes needs a label and a value, as in sometimes("paid", status === 201). ' +
        "A function, a promise, a list or another object would always count as true, so give a boolean",
    );
    // Fail the run directly as well, because a request handler would turn the error into a 500.
    main.fail(error);
    throw error;
  }
  if (!main.isOver && !main.conditions.get(label)) main.conditions.set(label, Boolean(condition));
  return Boolean(condition);
}

/** Throws if a condition was true in no seed. `counts` has the number of such seeds by label. */
export function requireReached(
  counts: Readonly<Record<string, number>>,
  seeds: number,
  warnings: Warnings,
): void {
  const never = Object.keys(counts).filter((label) => counts[label] === 0);
  if (never.length === 0) return;
  const lines = [
    `In ${plural(seeds, "seed")}, cluster.sometimes was never true for:`,
    ...never.map((label) => `- ${label}`),
    "So the test has not reached that case. Find out what prevents it, or run more seeds.",
    ...warnings.linesToExplain(),
  ];
  throw Object.assign(new Error(lines.join("\n")), { sometimes: counts });
}
