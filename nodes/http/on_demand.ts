/**
 * Loads a module when it is first needed, but only while the process has file descriptors to spare.
 * If an import runs out of them, Deno 2.9 caches the failure for ever, or even panics.
 */
import { ProblemError } from "./problems.ts";

const SPARE_DESCRIPTORS = 16;

/** The OpenAPI description of the 503 of a route that loads a module on demand. */
export const SHORTAGE = "The node is short of file descriptors";

/**
 * Returns a function that loads a module once. During a shortage of file descriptors, the function
 * throws a {@link ProblemError}, and tries again at its next call. `host` is an address on which
 * the process may listen, for testing the descriptors.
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

/**
 * True if file descriptors are scarce. It tests with sockets, as a node may lack file permissions.
 */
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
