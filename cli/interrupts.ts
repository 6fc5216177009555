/**
 * Handles Ctrl-C for commands that wind down gracefully at the first interrupt, and exit at once at
 * the second.
 */

/**
 * A signal within this time of the first is a duplicate, not a second Ctrl-C. A terminal sends its
 * signal to every process of the command, and `dynamo` also forwards it.
 */
const COPY_MS_MAX = 500;
export const EXIT_INTERRUPTED = 130;

/** The first SIGINT or SIGTERM calls `onFirst`. A later one ends the process. */
export function onInterrupt(onFirst: () => void): void {
  let firstAtMs: number | undefined;
  const onSignal = () => {
    if (firstAtMs === undefined) {
      firstAtMs = performance.now();
      onFirst();
    } else if (performance.now() - firstAtMs > COPY_MS_MAX) Deno.exit(EXIT_INTERRUPTED);
  };
  Deno.addSignalListener("SIGINT", onSignal);
  Deno.addSignalListener("SIGTERM", onSignal);
}
