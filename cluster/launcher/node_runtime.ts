/** The settings of the runtime with which a node runs. */
import { CACHED_ONLY } from "../../nodes/system/installation.ts";

/**
 * By default V8 lets the old generation grow to four times its live data between collections. With 2.2
 * times, a node under load takes 40 MB less.
 */
export const HEAP_GROWTH_FLAG = "--heap-growing-percent=120";
/**
 * These flags limit a node's memory. A young generation of 16 MB takes more memory and no less CPU time
 * than one of 8 MB. One of 4 MB is collected twice as often, and each collection copies the data of all
 * running requests.
 */
export const NODE_V8_FLAGS = `--v8-flags=--max-semi-space-size=8,${HEAP_GROWTH_FLAG}`;
/** How Deno runs a node. It never fetches code: the cache has all that it needs (`package_cache.ts`). */
export const RUN_NODE = ["run", "--no-prompt", ...CACHED_ONLY, NODE_V8_FLAGS];
