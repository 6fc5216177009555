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

/** Code of a run may dispatch Deno's `unload` to try a shutdown. Only the stack tells that from an exit. */
function isRehearsal(): boolean {
  return IS_DENO && routerOf()?.current() !== undefined &&
    !/exit \(ext:/.test(`${new Error().stack}`);
}

function onExit(): void {
  if (Number((IS_DENO ? Deno : nodeProcess).exitCode) || isRehearsal()) return;
  const calls = [...underWay];
  writeSync(
    2,
    `dynamo-simulator: This program exits before ${
      calls[0]?.name
    } has ended, so that test has not ` +
      'passed. Await it. If your application calls exit, import "dynamo-simulator/globals" first, ' +
      "and create the application in cluster.process\n",
  );
  if (!calls.some(({ isStrict }) => isStrict)) return;
  nodeProcess.exitCode = 1;
  // `deno test` ignores a code that is set so late, and a later listener of Jest would exit with 0 again.
  if (IS_DENO) throw new Error("A strict test has not ended");
  // Not `exit`, which would only be simulated if the real one was called in a run.
  Reflect.get(nodeProcess, "reallyExit").call(nodeProcess, 1);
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
