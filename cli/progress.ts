/**
 * Shows a command's progress in one line on a terminal. Nothing is shown if stderr is a file or a
 * pipe.
 */
import { writeAll } from "./options.ts";

const CLEAR_LINE = "\r\x1b[K";

/** True if stderr is a terminal, so that {@link showProgress} has an effect. */
export const SHOWS_PROGRESS: boolean = Deno.stderr.isTerminal();

let isShown = false;

/** Replaces the progress line. Empty text clears the line, which must happen before other output. */
export function showProgress(text: string): void {
  if (SHOWS_PROGRESS && (isShown || text !== "")) writeAll(Deno.stderr, `${CLEAR_LINE}${text}`);
  isShown = text !== "";
}
