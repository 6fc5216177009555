/**
 * The names of the commands in help, messages, pages and reports. A clone has tasks, and the npm package
 * has the program `dynamo`.
 */

/**
 * Only the package declares this name, with {@link PACKAGE_HEADER} at the top of each file. So it is
 * known in programs, workers and pages alike. A test can set it on `globalThis`.
 */
declare const DYNAMO_PACKAGE: true | undefined;

export const PACKAGE_HEADER = "const DYNAMO_PACKAGE = true;\n";

/** For `fuzz --seeds 1`: `deno task fuzz --seeds 1` in a clone, `dynamo fuzz --seeds 1` in the package. */
export function commandLine(words: string): string {
  return `${typeof DYNAMO_PACKAGE === "undefined" ? "deno task" : "dynamo"} ${words}`;
}

/** The text as one argument of a shell command. */
export function quoted(text: string): string {
  return /^[\w./=,:+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
