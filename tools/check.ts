/**
 * `deno task check`: the checks that run no test. Formatter and linter see all code. The type checker
 * sees the source, without the tests and their helpers.
 */
import "../cli/refuse_old_runtime.ts";
import { DEVELOPMENT_LOCK, fetchPackages, run } from "./set_up.ts";
import { isTest, projectFiles } from "./test_plan.ts";
import { readJson, usersLock } from "./users_lock.ts";

/**
 * Checks the two lock files: users must download no development package, and tests must run with
 * the versions that users get.
 */
function lockErrors(): string[] {
  const users = usersLock();
  const tests = readJson("tools/deno.lock");
  const misplaced = Object.keys(readJson("deno.lock").npm).filter((name) => !(name in users.npm))
    .map((name) =>
      `deno.lock has ${name}, which users do not need: run deno run -A tools/users_lock.ts`
    );
  const untested = Object.keys(users.npm).filter((name) => !(name in tests.npm))
    .map((name) => `tools/deno.lock lacks ${name}: copy deno.lock over it, and run this again`);
  return [...misplaced, ...untested];
}

await fetchPackages();
const source = projectFiles().filter((file) => !isTest(file) && !/^tests\/|\/testing\//.test(file));
const errors = lockErrors();
const checks = [
  // With `--quiet`, the formatter would not name the files that are wrong.
  ["fmt", "--check"],
  ["lint", "--quiet"],
  ["check", "--quiet", DEVELOPMENT_LOCK, ...source],
];
// Run the checks in parallel: the type checker takes the longest, and uses only one core.
await Promise.all(checks.map(async (args) => {
  const code = await run([Deno.execPath(), ...args]);
  if (code !== 0) errors.push(`deno ${args[0]} has found something: see above`);
}));
for (const error of errors) console.error(`error: ${error}`);
Deno.exit(errors.length === 0 ? 0 : 1);
