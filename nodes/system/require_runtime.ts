/**
 * Throws on a runtime that is too old. Each library of the package imports this module first, so
 * that none of its other code runs there.
 */
import { oldRuntime } from "./runtimes.ts";

const old = oldRuntime();
if (old !== null) throw new Error(`${old.reason} Upgrade it, or run your program with: ${old.npx}`);
