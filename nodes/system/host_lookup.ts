/**
 * Looks up the addresses of host names, with the system's resolver and its time limits.
 *
 * A lookup can take long and still succeed: glibc waits 5 s for a silent name server before it asks
 * the next. A lookup cannot be cancelled, and it occupies a thread of the pool that also serves the
 * disk. So all callers share one lookup of a name, and get the name's previous addresses while the
 * lookup is slow.
 */
import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

/** How long callers wait for a lookup before they fall back on the name's previous addresses. */
const SLOW_MS = 250;

const lastFound = new Map<string, LookupAddress[]>();
const underWay = new Map<string, Promise<LookupAddress[]>>();

/** Resolves a host name to its addresses, in the order in which to try them. */
export function addressesOf(hostname: string): Promise<LookupAddress[]> {
  const shared = underWay.get(hostname) ?? beginLookup(hostname);
  underWay.set(hostname, shared);
  return shared;
}

/** {@link addressesOf} in the form of the `lookup` option of `node:net` sockets. */
export const socketLookup: LookupFunction = (hostname, { all }, done) => {
  addressesOf(hostname).then(
    (found) => all ? done(null, found) : done(null, found[0]?.address ?? "", found[0]?.family),
    (error) => done(error, []),
  );
};

/**
 * True if this process may connect to any address. A process that is limited to certain names may
 * not use their addresses, and must leave the lookup to its connections.
 */
export function mayLookUp(): boolean {
  return Deno.permissions.querySync({ name: "net" }).state === "granted";
}

/** True if the host is a name, not an IP address, and this process may resolve it itself. */
export function needsLookup(hostname: string): boolean {
  return !/^[\d.]+$|:/.test(hostname) && mayLookUp();
}

export function notFound(hostname: string): Error {
  return new Error(`the host ${hostname} was not found`);
}

function beginLookup(hostname: string): Promise<LookupAddress[]> {
  const { promise, resolve, reject } = Promise.withResolvers<LookupAddress[]>();
  const last = lastFound.get(hostname);
  const timer = last && setTimeout(() => resolve(last), SLOW_MS);
  import("node:dns/promises")
    .then((dns) => dns.default.lookup(hostname, { all: true }))
    .finally(() => {
      clearTimeout(timer);
      underWay.delete(hostname);
    })
    .then((found) => {
      lastFound.set(hostname, found);
      resolve(found);
    }, ({ code }) => {
      // EAI_AGAIN means that no name server answered, so the previous addresses may still be right.
      if (code === "EAI_AGAIN" && last !== undefined) return resolve(last);
      lastFound.delete(hostname);
      reject(notFound(hostname));
    });
  return promise;
}
