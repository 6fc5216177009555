/**
 * Spells the project's commands for help texts, messages, pages and reports. In a clone they are
 * Deno tasks, and in the npm package they are subcommands of the program `dynamo`.
 */

/**
 * Defined only in the npm package, whose build puts {@link PACKAGE_HEADER} at the top of each file.
 * So programs, workers and pages can all tell where they run. A test can set it on `globalThis`.
 */
declare const DYNAMO_PACKAGE: true | undefined;

export const PACKAGE_HEADER = "const DYNAMO_PACKAGE = true;\n";

/**
 * Returns the full command line for `words`. For example, `fuzz --seeds 1` becomes `deno task fuzz
 * --seeds 1` in a clone, and `dynamo fuzz --seeds 1` in the package.
 */
export function commandLine(words: string): string {
  return `${typeof DYNAMO_PACKAGE === "undefined" ? "deno task" : "dynamo"} ${words}`;
}

/** Quotes the text, if needed, so that a shell reads it as one argument. */
export function quoted(text: string): string {
  return /^[\w./=,:+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
