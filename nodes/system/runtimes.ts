/**
 * The oldest Node.js and Deno that may run this project, which `engines` in `package.json` names.
 * An older Deno trusts a server that shows an altered certificate, and an older Node.js lacks
 * built-ins that the code uses.
 *
 * Old runtimes run this file, so it must use no recent syntax or API. It imports no `node:` module,
 * because loading one would delay the moment at which a node listens for SIGHUP.
 */
import packageJson from "../../package.json" with { type: "json" };

interface Versions {
  readonly node?: string;
  readonly deno?: string;
}

interface OldRuntime {
  /** The requirement and the current version, as a sentence. */
  readonly reason: string;
  /** The command that takes the place of `node` or `deno`, and runs a version that is new enough. */
  readonly npx: string;
}

const NODE = packageJson.engines.node.replace(">=", "");
const DENO = packageJson.engines.deno.replace(">=", "");
const PINNED_DENO = packageJson.optionalDependencies["@deno/linux-x64-glibc"];

/** Describes the runtime if it is too old, and returns null otherwise. */
export function oldRuntime(
  { node = "", deno }: Versions = globalThis.Deno?.version ?? globalThis.process.versions,
): OldRuntime | null {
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
