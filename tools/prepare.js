/** npm runs this with Node.js before it packs the package or installs it from Git. It starts the build. */
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync } from "node:fs";
import process from "node:process";
import { denoBinary } from "../cli/dynamo/deno_binary.js";

// The build needs the users' packages and TypeScript, which Deno adds to this copy of their lock file.
// With the development lock file it would download every tool.
const LOCK = "tmp/build.lock";
mkdirSync("tmp", { recursive: true });
copyFileSync("deno.lock", LOCK);

const args = ["run", "-A", "--quiet", `--lock=${LOCK}`, "tools/build.ts"];
// Standard output belongs to npm, which prints the name of the packed file there.
const { status, error } = spawnSync(denoBinary(), args, { stdio: ["ignore", 2, 2] });
if (error !== undefined) throw error;
process.exitCode = status ?? 1;
