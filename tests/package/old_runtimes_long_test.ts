/** Runs the tasks and the package on runtimes that are too old, and follows the advice. */
import assert from "node:assert/strict";
import { delimiter, dirname, join } from "node:path";
import packageJson from "../../package.json" with { type: "json" };
import { withDirectory } from "../support/live_cluster.ts";
import { runProgram } from "../support/programs.ts";
import { PROJECT } from "../support/sources.ts";
import { installNode } from "./installed_application.ts";
import { install, outputOf, packed } from "./installed_package.ts";
import { installExports } from "./user_project.ts";

const LIBRARIES = Object.keys(packageJson.exports).filter((name) => !name.endsWith(".json"))
  .map((name) => `dynamo-simulator${name.slice(1)}`);
const ARGS = ["pbs", "--n", "it's 3"];

/** Runs a line of the shell in `cwd`, with the folder of `runtime` first on the PATH. */
function shell(runtime: string, cwd: string, line: string) {
  const env = { NO_COLOR: "1", PATH: dirname(runtime) + delimiter + Deno.env.get("PATH") };
  return runProgram("sh", ["-c", line], { cwd, env });
}

/** The command must be refused, and the advised one must get as far as to read the arguments. */
async function followsAdvice(runtime: string, cwd: string, start: string, reason: RegExp) {
  const { code, out, err } = await runProgram(runtime, [start, ...ARGS], { cwd });
  assert.deepEqual([code, out], [2, ""], err);
  assert.match(err, reason);
  const advised = await shell(runtime, cwd, err.trimEnd().split("\n").at(-1));
  assert.match(advised.err, /'it's 3' is invalid/);
}

async function refusesImports(runtime: string, project: string, reason: RegExp, ...flags) {
  for (const name of LIBRARIES) {
    const programs = { "use.mjs": `import "${name}";`, "use.cjs": `require("${name}");` };
    for (const [file, text] of Object.entries(programs)) {
      await Deno.writeTextFile(join(project, file), text);
      const { code, err } = await runProgram(runtime, [...flags, file], { cwd: project });
      assert.equal(code, 1, text);
      assert.match(err, reason, text);
    }
  }
}

Deno.test("the command and the libraries refuse Node.js 20", () =>
  withDirectory(async (project) => {
    const reason = /needs Node\.js 26 or later: this is Node\.js 20\./;
    const node = await installNode(join(project, "old"), "20");
    const user = await install(project, (await packed()).file, "project");
    await followsAdvice(node, user.cwd, join(user.files, packageJson.bin.dynamo), reason);
    await refusesImports(node, user.cwd, reason);
  }));

Deno.test("the tasks and the libraries refuse Deno 2.9.6", () =>
  withDirectory(async (project) => {
    const reason = /needs Deno 2\.9\.10 or later: this is Deno 2\.9\.6\./;
    const folder = join(project, "old");
    await outputOf(project, "npm", "install", `--prefix=${folder}`, "--no-audit", "deno@2.9.6");
    const deno = join(folder, "node_modules", ".bin", "deno");
    await followsAdvice(deno, PROJECT, "task", reason);
    await installExports(project);
    await refusesImports(deno, project, reason, "run", "-A");
  }));
