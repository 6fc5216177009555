/**
 * Tells of a program that exits with 0 amid a test, which would look like a pass. A run cannot keep every
 * exit to itself: `dynamo-simulator/globals` may be missing, or code outside the run may call it.
 */
import { writeSync } from "node:fs";
import process from "node:process";

interface Call {
  readonly name: string;
  readonly isStrict: boolean;
}

const underWay = new Set<Call>();

function onExit(code: number): void {
  if (code) return;
  const calls = [...underWay];
  if (calls.some(({ isStrict }) => isStrict)) process.exitCode = 1;
  writeSync(
    2,
    `dynamo-simulator: This program exits before ${
      calls[0]?.name
    } has ended, so that test has not ` +
      'passed. Await it. If your application calls exit, import "dynamo-simulator/globals" first, ' +
      "and create the application in cluster.process\n",
  );
}

export async function watchingForExit<T>(
  name: string,
  options: { readonly strict?: boolean } | undefined,
  test: () => Promise<T>,
): Promise<T> {
  const call = { name, isStrict: options?.strict === true };
  if (underWay.add(call).size === 1) process.on("exit", onExit);
  try {
    return await test();
  } finally {
    underWay.delete(call);
    if (underWay.size === 0) process.off("exit", onExit);
  }
}
