/** Tells whose code is running: that of a run's function, that of one start of a process, or neither. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Surroundings } from "../../lib/own_code/surroundings.ts";

export const runs = new AsyncLocalStorage<Surroundings | undefined>();
