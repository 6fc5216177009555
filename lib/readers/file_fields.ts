/**
 * The result of reading a user's file: the fields that it adds to a scenario, and a description.
 */
import { listed, shorten } from "../text/format.ts";

export interface FileFields {
  /**
   * A description, in two to four sentences, of what was read, assumed and left out. It does not
   * name the file. Each warning follows on its own line, so that the warnings go wherever this text
   * is shown or stored.
   */
  readonly about: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/**
 * Splits a file's description into its summary and its warnings. Each warning loses its prefix
 * "Warning:" and its final full stop.
 */
export function splitAbout(about: string): { summary: string; warnings: string[] } {
  const [summary = "", ...warnings] = about.split("\nWarning: ");
  return { summary, warnings: warnings.map((warning) => warning.replace(/\.$/, "")) };
}

const NAMES_MAX = 8;

/**
 * Lists the first few names, shortened, and counts the rest. A file may have any number of names of
 * any length, and its description must stay readable.
 */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_MAX).map((name) => shorten(name, 70));
  return listed(names.length > NAMES_MAX ? [...shown, `${names.length - NAMES_MAX} more`] : shown);
}

/**
 * Returns the sentence that ends a file's description and lists what was left out. Pass false for a
 * part that does not apply.
 */
export function leftOut(parts: readonly (string | false)[]): string {
  const text = parts.filter((part) => part !== false).join("; ");
  return text === "" ? "Nothing was left out." : `Left out: ${text}.`;
}
