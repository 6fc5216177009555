/**
 * The module that tests get when they import `fast-check` (see deno.json): the library, configured
 * with the suite's seed.
 */
import { configureGlobal } from "fast-check-unseeded";
import { TEST_SEED } from "./seed.ts";

configureGlobal({ seed: TEST_SEED });

export * from "fast-check-unseeded";
