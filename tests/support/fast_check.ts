/**
 * The module that tests get when they import `fast-check` (see deno.json): the library, configured
 * with the suite's seed.
 */
import fc from "fast-check-unseeded";
import { TEST_SEED } from "./seed.ts";

fc.configureGlobal({ seed: TEST_SEED });

export { default } from "fast-check-unseeded";
