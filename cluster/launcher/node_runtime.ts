/** The flags of Deno and V8 with which a node runs. */
import { CACHED_ONLY } from "../../nodes/system/installation.ts";

/**
 * Lets V8's old generation grow to 2.2 times its live data between collections, instead of the
 * default four times. A node under load then takes 40 MB less.
 */
export const HEAP_GROWTH_FLAG = "--heap-growing-percent=120";
/**
 * The V8 flags that limit a node's memory. The young generation has 8 MB: 16 MB takes more memory
 * and saves no CPU time, while 4 MB is collected twice as often, and each collection copies the
 * data of all running requests.
 */
export const NODE_V8_FLAGS = `--v8-flags=--max-semi-space-size=8,${HEAP_GROWTH_FLAG}`;
/**
 * Deno's arguments for running a node. A node never downloads code, as the cache has all that it
 * needs (`package_cache.ts`).
 */
export const RUN_NODE = ["run", "--no-prompt", ...CACHED_ONLY, NODE_V8_FLAGS];
