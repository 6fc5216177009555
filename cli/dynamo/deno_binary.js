/**
 * Finds the Deno that npm has installed with this package. This file is JavaScript because Node.js runs
 * it before anything is built.
 */
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import process from "node:process";

/**
 * Finds the Deno executable, or throws an error that says how to install it.
 *
 * @returns {string} The path of the executable.
 */
export function denoBinary() {
  const { platform, arch } = process;
  const name = `@deno/${platform}-${arch}${platform === "linux" ? "-glibc" : ""}`;
  try {
    const manifest = createRequire(import.meta.url).resolve(`${name}/package.json`);
    return join(dirname(manifest), platform === "win32" ? "deno.exe" : "deno");
  } catch {
    throw new Error(
      `Cannot find Deno, as the package ${name} is not installed.\n` +
        "Install again without --omit=optional. Deno runs on Linux with glibc, macOS and Windows, " +
        "on x64 and arm64.",
    );
  }
}
