/**
 * The oldest Node.js and Deno that may run this project, which `engines` in `package.json` names.
 * An older Deno trusts a server that shows an altered certificate, and an older Node.js lacks
 * built-ins that the code uses.
 *
 * Old runtimes run this file, so it must use no recent syntax or API.
 */
import packageJson from "../../package.json" with { type: "json" };

interface OldRuntime {
  /** The requirement and the current version, as a sentence. */
  readonly reason: string;
  /** The command that takes the place of `node` or `deno`, and runs a version that is new enough. */
  readonly npx: string;
}

const NODE = packageJson.engines.node.replace(">=", "");
const DENO = packageJson.engines.deno.replace(">=", "");
const PINNED_DENO = packageJson.optionalDependencies["@deno/linux-x64-glibc"];

/** Describes the runtime that has these `process.versions` if it is too old, or returns null. */
export function oldRuntime({ node, deno }: { node: string; deno?: string }): OldRuntime | null {
  // For a range of versions, npx may run an older Deno from its cache. Without `--allow-scripts`,
  // npm 12 does not install the program of the package `node`, and runs the old one instead.
  const { name, version, oldest, npx } = deno === undefined
    ? { name: "Node.js", version: node, oldest: NODE, npx: `--allow-scripts=node node@${NODE}` }
    : { name: "Deno", version: deno, oldest: DENO, npx: `deno@${PINNED_DENO}` };
  if (version.localeCompare(oldest, "en", { numeric: true }) >= 0) return null;
  return {
    reason: `Dynamo Simulator needs ${name} ${oldest} or later: this is ${name} ${version}.`,
    npx: `npx --yes ${npx}`,
  };
}
