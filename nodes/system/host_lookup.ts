/**
 * Looks up the addresses of host names, with the system's resolver and its time limits.
 *
 * A lookup can take long and still succeed: glibc waits 5 s for a silent name server before it asks the
 * next. It cannot be cancelled, and it holds a thread of the pool that also serves the disk. So all
 * callers share one lookup of a name, and the name's last addresses serve while the lookup is slow.
 */
import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

/** How long callers wait for a lookup if they can use the last addresses instead, in ms. */
const SLOW_MS = 250;

const lastFound = new Map<string, LookupAddress[]>();
const underWay = new Map<string, Promise<LookupAddress[]>>();

/** The addresses of a URL's host, in the order in which to try them. */
export function addressesOf(hostname: string): Promise<LookupAddress[]> {
  const shared = underWay.get(hostname) ?? beginLookup(hostname);
  underWay.set(hostname, shared);
  return shared;
}

/** {@link addressesOf} for the sockets of `node:net`. */
export const socketLookup: LookupFunction = (hostname, { all }, done) => {
  addressesOf(hostname).then(
    (found) => all ? done(null, found) : done(null, found[0]?.address ?? "", found[0]?.family),
    (error) => done(error, []),
  );
};

/** A process that may only call certain names may not call their addresses. Its connections look them up. */
export function mayLookUp(): boolean {
  return Deno.permissions.querySync({ name: "net" }).state === "granted";
}

/** Whether the host is a name, and {@link addressesOf} may be asked for it. */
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
      // With this code no name server has answered, so the name may well exist.
      if (code === "EAI_AGAIN" && last !== undefined) return resolve(last);
      lastFound.delete(hostname);
      reject(notFound(hostname));
    });
  return promise;
}
