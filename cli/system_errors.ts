/** Distinguishes errors of the operating system, such as a full disk, from bugs in the program. */

/**
 * The exit code after a broken pipe, which a shell also reports for a program killed by SIGPIPE.
 */
const EXIT_PIPE = 141;

export function isSystemError(error: unknown): error is Error {
  return error instanceof Error && "code" in error && /^E[A-Z0-9]+$/.test(String(error.code));
}

/**
 * Ends the process if `error` is a system error. Any other error is a bug, and is left to Deno,
 * which prints its stack trace.
 */
export function endForSystemError(error: unknown, fail: (message: string) => never): void {
  // A broken pipe ends the command silently: the reader of the output, such as `head`, has seen
  // enough.
  if (error instanceof Deno.errors.BrokenPipe) Deno.exit(EXIT_PIPE);
  if (isSystemError(error)) fail(error.message);
}
