/**
 * `deno task check`: the checks that run no test. Formatter and linter see all code. The type checker
 * sees the source, without the tests and their helpers.
 */
import { join } from "node:path";
import { DEVELOPMENT_LOCK, fetchPackages, PROJECT, run } from "./set_up.ts";
import { isTest, projectFiles } from "./test_plan.ts";

const read = (file: string) => JSON.parse(Deno.readTextFileSync(join(PROJECT, file)));

/** Users must download no development package, and tests must run with the versions that users get. */
function lockErrors(): string[] {
  const [users, tests] = [read("deno.lock"), read("tools/deno.lock")];
  const misplaced = Object.values<string>(read("deno.json").scopes["./"])
    .map((target) => target.replace(/^npm:\/?|\/$/g, ""))
    .filter((name) => `npm:${name}` in users.specifiers)
    .map((name) => `deno.lock has the development package ${name}: run git checkout deno.lock`);
  const untested = Object.keys(users.npm).filter((name) => !(name in tests.npm))
    .map((name) => `tools/deno.lock lacks ${name}: copy deno.lock over it, and run this again`);
  return [...misplaced, ...untested];
}

await fetchPackages();
const source = projectFiles().filter((file) => !isTest(file) && !/^tests\/|\/testing\//.test(file));
const errors = lockErrors();
for (const args of [["fmt", "--check"], ["lint"], ["check", DEVELOPMENT_LOCK, ...source]]) {
  const code = await run([Deno.execPath(), "--quiet", ...args]);
  if (code !== 0) errors.push(`deno ${args[0]} has found something: see above`);
}
for (const error of errors) console.error(`error: ${error}`);
Deno.exit(errors.length === 0 ? 0 : 1);
