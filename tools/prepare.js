/**
 * Starts the build. npm runs this file with Node.js when it packs the package or installs it from
 * Git.
 *
 * An install from Git needs the script `prepare`. But npm warns about a packed package that has
 * this script, although it would never run it. So the script is renamed between `prepack` and
 * `postpack`.
 */
import { spawnSync } from "node:child_process";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  unlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { denoBinary } from "../cli/dynamo/deno_binary.js";

const LOCK = "tmp/build.lock";
const PACKED_PREPARE = "prepare-in-clone";
/** The file that the build writes last, so its presence shows that a build has finished. */
const LAST_BUILT = "dist/THIRD_PARTY_LICENSES.txt";
const { env } = process;
/** True if this is the temporary clone that npm makes in its cache for an install from Git. */
const isTemporaryClone = /[\\/]tmp[\\/]git-clone\w{6}$/.test(realpathSync("."));

/**
 * @param {string} program
 * @param {string[]} args
 */
function run(program, args) {
  // Send the output to stderr, because npm prints the name of the packed file on stdout.
  const { status, error } = spawnSync(program, args, { stdio: ["ignore", 2, 2] });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

/**
 * Installs the package's Deno. Neither `npm pack` in a fresh clone nor a global install from Git
 * installs it first.
 */
function installDeno() {
  // npm 11 passes this setting of a global install on, and refuses it for a local install. It is
  // not needed here, because no script is run.
  delete env.npm_config_allow_scripts;
  const here = ["--global=false", "--prefix=.", "--no-dry-run", "--no-save", "--include=optional"];
  run(process.execPath, [env.npm_execpath, "install", "--ignore-scripts", "--no-audit", ...here]);
}

/**
 * Works around npm's global install from Git. npm links the package's directory to a temporary
 * clone, unpacks the package through that link, and deletes the clone. So the link is replaced with
 * a real directory that has Deno in it. npm prepares the clone twice, and sets
 * `_PACOTE_NO_PREPARE_` only the first time.
 */
function replaceLinkToTemporaryClone() {
  const clone = realpathSync(".");
  const isLastStep = isTemporaryClone && !env._PACOTE_NO_PREPARE_;
  if (env.npm_config_global !== "true" || !isLastStep) return;
  const lib = process.platform === "win32" ? "" : "lib";
  const place = join(env.npm_config_global_prefix, lib, "node_modules", env.npm_package_name);
  if (!existsSync(place) || realpathSync(place) !== clone) return;
  unlinkSync(place);
  cpSync("node_modules/@deno", join(place, "node_modules/@deno"), { recursive: true });
}

function build() {
  if (!existsSync("node_modules/@deno")) installDeno();
  // The build needs the users' packages and TypeScript, which Deno adds to this copy of the users'
  // lock file. With the development lock file, it would download every tool.
  mkdirSync("tmp", { recursive: true });
  copyFileSync("deno.lock", LOCK);
  run(denoBinary(), ["run", "-A", "--quiet", `--lock=${LOCK}`, "tools/build.ts"]);
}

/**
 * Renames a script in package.json. It edits the text, so that renaming the script back gives the
 * same bytes. If npm fails in between, the next `npm pack` restores the name.
 *
 * @param {string} from
 * @param {string} to
 */
function renameScript(from, to) {
  const manifest = readFileSync("package.json", "utf8");
  writeFileSync("package.json", manifest.replace(`"${from}":`, `"${to}":`));
}

/**
 * True if this npm command has already built the package. npm prepares a temporary clone twice, and
 * `npm pack` runs `prepare` right after `prepack`.
 */
function isJustBuilt() {
  const isPacking = readFileSync("package.json", "utf8").includes(`"${PACKED_PREPARE}":`);
  return (isTemporaryClone || isPacking) && existsSync(LAST_BUILT);
}

switch (env.npm_lifecycle_event) {
  case "prepack":
    build();
    renameScript("prepare", PACKED_PREPARE);
    break;
  case "postpack":
    renameScript(PACKED_PREPARE, "prepare");
    break;
  default:
    if (!isJustBuilt()) build();
    replaceLinkToTemporaryClone();
}
