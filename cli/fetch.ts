/**
 * `deno task fetch`: downloads everything that the tasks need, so that they work without a network.
 *
 * Two things come from the network: the npm packages in `deno.lock`, and the executable behind
 * Deno's bundler. Deno downloads all packages when a program imports any one of them, and the
 * bundler when something is bundled. This program imports no package statically, so that it can
 * explain a failed download.
 */
import "./refuse_old_runtime.ts";
import { explain, quoted, withoutColours } from "../cluster/launcher/start_failures.ts";

/** A small npm package. Importing it makes Deno download all packages in `deno.lock`. */
const PROBE = "tinyqueue";
const ASSETS = new URL("../server/assets.ts", import.meta.url).href;
type Assets = typeof import("../server/assets.ts");

const log = (text: string) => console.error(text);

/**
 * Imports a module through a variable, so that Deno cannot resolve and download it before this
 * program starts.
 */
function importLate(specifier: string): Promise<unknown> {
  return import(specifier);
}

/** Downloads the packages and the bundler. A failure throws Deno's own error. */
async function fetchEverything(): Promise<void> {
  await importLate(PROBE);
  const { bundleIslands } = await importLate(ASSETS) as Assets;
  await bundleIslands();
}

function explanationOf(error: unknown): string {
  const words = withoutColours(error instanceof Error ? error.message : String(error));
  const known = explain(words);
  if (known === null) return `Cannot download what the tasks need.\n\n${quoted(words)}`;
  const [, host] = /https?:\/\/([^/\s]+)/.exec(words) ?? [];
  const from = host === undefined ? "" : ` from ${host}`;
  return `Cannot download everything${from}: ${known.why}.\n${known.advice}`;
}

async function main(): Promise<void> {
  try {
    await fetchEverything();
    log("Everything is downloaded: the tasks now work without network.");
  } catch (error) {
    log(`error: ${explanationOf(error)}`);
    Deno.exit(1);
  }
}

if (import.meta.main) await main();
