/** Until it is disposed of, Ctrl-C and SIGTERM call `stop` instead of ending this process. */
export function onStopSignal(stop: () => void): Disposable {
  const signals = ["SIGINT", "SIGTERM"] as const;
  for (const signal of signals) Deno.addSignalListener(signal, stop);
  return {
    [Symbol.dispose]: () => signals.forEach((each) => Deno.removeSignalListener(each, stop)),
  };
}
