/**
 * Holds the sandbox of the running code: that of the user's function, or of one start of a process.
 * Holds undefined for code outside any run.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Sandbox } from "../../lib/own_code/sandbox.ts";

export const sandboxContext = new AsyncLocalStorage<Sandbox | undefined>();
