/**
 * Loads a module when it is first needed, but only while the process has file descriptors to spare.
 * Without them Deno 2.9.6 remembers the failed import for ever, or even ends the process with a panic.
 */
import { ProblemError } from "./problems.ts";

const SPARE_DESCRIPTORS = 16;

/** Describes the 503 of a route that loads a module. */
export const SHORTAGE = "The node is short of file descriptors";

/**
 * `host` is an address on which the process may listen. The result throws a {@link ProblemError} during
 * a shortage, and tries again at its next call.
 */
export function onDemand<Module>(host: string, load: () => Promise<Module>): () => Promise<Module> {
  let loaded: Promise<Module> | undefined;
  return () => {
    if (loaded === undefined && lacksDescriptors(host)) {
      throw new ProblemError("overloaded", "the server is short of file descriptors", {
        definite: true,
      });
    }
    return loaded ??= load();
  };
}

/** Opens sockets to find out, because a node may have no permission for any file but its own. */
function lacksDescriptors(hostname: string): boolean {
  const host = hostname.includes(":") ? `[${hostname}]` : hostname;
  if (Deno.permissions.querySync({ name: "net", host }).state !== "granted") return false;
  const opened: Deno.Listener[] = [];
  try {
    while (opened.length < SPARE_DESCRIPTORS) opened.push(Deno.listen({ hostname, port: 0 }));
    return false;
  } catch {
    return true;
  } finally {
    for (const listener of opened) listener.close();
  }
}
