/**
 * Makes Ctrl-C and SIGTERM call `stop` instead of ending this process, until the result is disposed
 * of.
 */
export function onStopSignal(stop: () => void): Disposable {
  const signals = ["SIGINT", "SIGTERM"] as const;
  for (const signal of signals) Deno.addSignalListener(signal, stop);
  return {
    [Symbol.dispose]: () => signals.forEach((each) => Deno.removeSignalListener(each, stop)),
  };
}
