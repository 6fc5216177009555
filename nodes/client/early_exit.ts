/**
 * Tells of a program that exits with 0 amid a test, which would look like a pass. A run cannot keep every
 * exit to itself: `dynamo-simulator/globals` may be missing, or code outside the run may call it.
 */
import { writeSync } from "node:fs";
import { runInThisContext } from "node:vm";
import { routerOf } from "../../lib/client/ambient.ts";

interface Call {
  readonly name: string;
  readonly isStrict: boolean;
}

const underWay = new Set<Call>();

/** Jest gives a test a copy of `process`, which gets no events. */
const nodeProcess: NodeJS.Process = runInThisContext("process");
const IS_DENO = "Deno" in globalThis;

function onExit(): void {
  // Code of a run cannot end the runner, but may dispatch `unload` to try a shutdown.
  if (IS_DENO && routerOf()?.current() !== undefined) return;
  if (Number((IS_DENO ? Deno : nodeProcess).exitCode)) return;
  const calls = [...underWay];
  const isStrict = calls.some((call) => call.isStrict);
  const text =
    `This program exits before ${calls[0]?.name} has ended, so that test has not passed. ` +
    'Await it. If your application calls exit, import "dynamo-simulator/globals" first, ' +
    "and create the application in cluster.process";
  // `deno test` ignores a code that is set so late.
  if (isStrict && IS_DENO) throw new Error(text);
  writeSync(2, `dynamo-simulator: ${text}\n`);
  // At once, as a later listener of Jest would exit with 0 again.
  if (isStrict) nodeProcess.exit(1);
}

function listenForExit(isOn: boolean): void {
  if (IS_DENO) (isOn ? addEventListener : removeEventListener)("unload", onExit);
  else nodeProcess[isOn ? "on" : "off"]("exit", onExit);
}

export async function watchingForExit<T>(
  name: string,
  options: { readonly strict?: boolean } | undefined,
  test: () => Promise<T>,
): Promise<T> {
  const call = { name, isStrict: options?.strict === true };
  if (underWay.add(call).size === 1) listenForExit(true);
  try {
    return await test();
  } finally {
    underWay.delete(call);
    if (underWay.size === 0) listenForExit(false);
  }
}
