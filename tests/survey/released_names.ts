/**
 * Reads and writes the lists of released names, in `tests/fixtures/interface/RELEASE/PART.txt`. A
 * list has the names that its release offered and that no other list has. `tools/record_release.ts`
 * records them.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { PROJECT } from "../support/sources.ts";
import { Checkout } from "./checkout.ts";
import { isOfferedOtherwise, surveyFlags, surveyLongOutputs, surveyOutputs } from "./commands.ts";
import { surveyDashboard } from "./dashboard_api.ts";
import { surveyExports } from "./exports.ts";
import { Names } from "./names.ts";
import { surveyNodes } from "./node_api.ts";
import { surveyOperations } from "./operations.ts";

export const FIXTURES = join(PROJECT, "tests", "fixtures", "interface");

export const PARTS = {
  flags: surveyFlags,
  outputs: surveyOutputs,
  exports: surveyExports,
  nodes: surveyNodes,
  dashboard: surveyDashboard,
  long_outputs: surveyLongOutputs,
  operations: surveyOperations,
} as const;
export type Part = keyof typeof PARTS;

export function releases(): string[] {
  return [...Deno.readDirSync(FIXTURES)].map(({ name }) => name).toSorted();
}

export async function survey(project: string, part: Part): Promise<Names> {
  const names = new Names();
  await withDirectory((scratch) => PARTS[part](new Checkout(project, scratch), names));
  return names;
}

/** Returns the released names that this version does not offer, each with its release. */
export async function missingNames(part: Part): Promise<string[]> {
  const offered = await survey(PROJECT, part);
  const checkout = new Checkout(PROJECT, "");
  const released = releases().flatMap((release) =>
    readNames(release, part).map((name) => ({ release, name }))
  );
  if (released.length === 0) throw new Error(`No release has a list for '${part}'`);
  const missing: string[] = [];
  for (const { release, name } of released) {
    if (offered.has(name) || await isOfferedOtherwise(checkout, name)) continue;
    missing.push(`${release}: ${name}`);
  }
  return missing;
}

/**
 * Reads a release's list of names. In the file, an unindented line is a prefix, and each indented
 * line below it completes one name.
 */
export function readNames(release: string, part: Part): string[] {
  const path = join(FIXTURES, release, `${part}.txt`);
  if (!existsSync(path)) return [];
  let heading = "";
  return Deno.readTextFileSync(path).split("\n").flatMap((line) => {
    if (line.startsWith(" ")) return [`${heading} ${line.trim()}`];
    heading = line;
    return [];
  });
}

export function writeNames(release: string, part: Part, names: readonly string[]): void {
  if (names.length === 0) return;
  // Each name is split into a prefix and a rest: before the path of a field, or else before its
  // last word.
  const divided = names.map((name) => /^(.*?) ([.[].*|\S+)$/.exec(name) as RegExpExecArray);
  const text = [...Map.groupBy(divided, ([, heading]) => heading)]
    .map(([heading, group]) => `${heading}\n${group.map(([, , end]) => `  ${end}\n`).join("")}`);
  Deno.writeTextFileSync(join(FIXTURES, release, `${part}.txt`), text.join(""));
}
