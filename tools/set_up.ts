/**
 * Installs what tests and tools need beyond the product: the development packages, and a browser.
 */
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { findChromium, isFile } from "./find_chromium.ts";

export const PROJECT = dirname(dirname(fileURLToPath(import.meta.url)));
/**
 * The flag for the lock file that pins both the product's and the development packages. `deno task`
 * downloads everything in `deno.lock`, for users too, so any program that imports a development
 * package runs with this flag instead.
 */
export const DEVELOPMENT_LOCK = "--lock=tools/deno.lock";
const PACKAGE = "chromium-headless-shell";

/** Downloads the development packages that are not in Deno's cache yet. */
export async function fetchPackages(): Promise<void> {
  if (await run([Deno.execPath(), "install", "--quiet", DEVELOPMENT_LOCK]) === 0) return;
  fail("Cannot download the development packages. They need a network once");
}

/**
 * Makes Deno download its bundler now. It would do so at the first use, which can fail if two
 * processes do it at once. A failure here is ignored, because the tests that bundle will report it.
 */
export async function fetchBundler(): Promise<void> {
  const bundle = 'await Deno.bundle({ entrypoints: ["lib/text/table.ts"], write: false })';
  await run([Deno.execPath(), "eval", "--quiet", bundle]);
}

const INSTALL = ["apt-get", "install", "--yes", "--no-install-recommends", PACKAGE];
export const CHROMIUM_ADVICE =
  "Set CHROMIUM_PATH to an installed Chromium or Chrome, or on Debian " +
  `run\n  sudo apt-get update && sudo ${INSTALL.join(" ")}`;

/**
 * Returns the path of an installed Chromium, or null. If there is none and it runs as root on a
 * Debian-like system, it installs the headless shell.
 */
export async function chromium(): Promise<string | null> {
  const given = Deno.env.get("CHROMIUM_PATH");
  if (given !== undefined && given !== "" && !await isFile(given)) {
    fail(`CHROMIUM_PATH must be the path of Chromium or Chrome: there is no file '${given}'`);
  }
  return await findChromium() ?? await installChromium();
}

async function installChromium(): Promise<string | null> {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0 || !await isFile("/usr/bin/apt-get")) {
    return null;
  }
  console.error(`No Chromium was found: installing ${PACKAGE}`);
  const env = { DEBIAN_FRONTEND: "noninteractive" };
  if (await run(INSTALL, env) !== 0) {
    // The package lists may be missing or outdated.
    await run(["apt-get", "update"], env);
    await run(INSTALL, env);
  }
  return await findChromium();
}

/** Runs a command on this terminal. Resolves with its exit code. */
export async function run(
  command: readonly string[],
  env: Record<string, string> = {},
): Promise<number> {
  const [program = "", ...args] = command;
  const child = new Deno.Command(program, { args, env, cwd: PROJECT, stdin: "null" }).spawn();
  return (await child.status).code;
}

export function fail(message: string): never {
  console.error(`error: ${message}`);
  Deno.exit(2);
}
