/**
 * Holds the sandbox of the running code: that of the user's function, or of one start of a process.
 * Holds undefined for code outside any run.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

export const runs = new AsyncLocalStorage<Surroundings | undefined>();
