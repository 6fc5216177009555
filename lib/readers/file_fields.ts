/** What a user's file adds to a scenario. */
import { listed, shorten } from "../text/format.ts";

export interface FileFields {
  /**
   * What was taken, assumed and left out, in two to four sentences without the file's name. Each
   * warning follows in a line of its own, so whatever shows or stores this text has it too.
   */
  readonly about: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

/** Takes `about` apart. The warnings lose their "Warning:" and their last full stop. */
export function splitAbout(about: string): { summary: string; warnings: string[] } {
  const [summary = "", ...warnings] = about.split("\nWarning: ");
  return { summary, warnings: warnings.map((warning) => warning.replace(/\.$/, "")) };
}

const NAMES_MAX = 8;

/** A file may have any number of names, of any length, and `about` must stay readable. */
export function someOf(names: readonly string[]): string {
  const shown = names.slice(0, NAMES_MAX).map((name) => shorten(name, 70));
  return listed(names.length > NAMES_MAX ? [...shown, `${names.length - NAMES_MAX} more`] : shown);
}

/** The last sentence of `about`. A part that does not apply is false. */
export function leftOut(parts: readonly (string | false)[]): string {
  const text = parts.filter((part) => part !== false).join("; ");
  return text === "" ? "Nothing was left out." : `Left out: ${text}.`;
}
