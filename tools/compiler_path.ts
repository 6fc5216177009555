/** Locates TypeScript's compiler, a native program that comes in a package for each platform. */
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import process from "node:process";
import "typescript";

/**
 * Returns the path of the compiler. TypeScript itself searches only folders named `node_modules`,
 * which Deno's cache does not have.
 */
export function compilerPath(): string {
  const { platform, arch } = process;
  const { resolve } = createRequire(import.meta.resolve("typescript"));
  const manifest = resolve(`@typescript/typescript-${platform}-${arch}/package.json`);
  return join(dirname(manifest), "lib", platform === "win32" ? "tsc.exe" : "tsc");
}
