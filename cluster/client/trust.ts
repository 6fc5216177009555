/**
 * Decides which TLS certificates a command trusts, from `--ca` or else `DYNAMO_CA`, and builds a
 * `fetch` that uses them.
 */
import type { LookupFunction } from "node:net";
import tls from "node:tls";
import { type Fetch, NotConnected } from "../../lib/client/http.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { isOfUnknownIssuer, systemRoots } from "../../nodes/system/trust.ts";
import { asFailure, ClusterError } from "./cluster_error.ts";
import { readFile } from "./credentials.ts";

export const CA_HELP =
  "trust only these certificates (PEM), in place of the system's; DYNAMO_CA adds to the system's";

export interface Trust {
  /**
   * The certificates from `--ca` or `DYNAMO_CA` in PEM format, or undefined if neither was given.
   */
  readonly ca: string | undefined;
  /**
   * True if `ca` is trusted in addition to the system's root certificates, and not in their place.
   */
  readonly isCaAdded: boolean;
}

/**
 * Reads the certificates of `--ca`, or else of `DYNAMO_CA`. Throws {@link ClusterError} for a bad
 * `--ca`. The variable may have been meant for a node and not for this command, so a bad file there
 * causes only a warning. As on a node, the variable adds to the system's roots.
 */
export function readTrust(flag: string | undefined): Trust {
  if (flag !== undefined) return { ca: readCa("--ca", flag), isCaAdded: false };
  const file = Deno.env.get("DYNAMO_CA")?.trim();
  try {
    if (file) return { ca: readCa("DYNAMO_CA", file), isCaAdded: true };
  } catch (error) {
    console.error(`warning: ${asFailure(error).message}. It is ignored`);
  }
  return { ca: undefined, isCaAdded: false };
}

function readCa(source: string, file: string): string {
  const text = readFile(source, file);
  if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  const reason = `${source} must be a PEM file: ${file} has no BEGIN CERTIFICATE line`;
  throw new ClusterError("refused", reason);
}

/**
 * Returns a {@link directFetch} that trusts `ca`. Unless `ca` replaces all other roots, a refused
 * certificate is retried with Deno's default roots and then with the system's. The sets are tried
 * in turn because each connection parses all the roots that it is given. The set that accepted a
 * server is tried first next time.
 */
export function trustingFetch({ ca, isCaAdded }: Trust, lookup?: LookupFunction): Fetch {
  const first = directFetch(ca, lookup);
  if (ca !== undefined && !isCaAdded) return first;
  let choices: Fetch[] | undefined;
  const acceptedBy = new Map<string, Fetch>();
  return async (url, given) => {
    if (!/^https:/i.test(url)) return await first(url, given);
    choices ??= [first, ...furtherRoots(ca).map((roots) => directFetch(roots, lookup))];
    // A streamed body is buffered, as the request may be retried with other roots and a stream can
    // be sent only once.
    const init = given.body instanceof ReadableStream
      ? { ...given, body: await new Response(given.body).bytes() }
      : given;
    const { origin } = new URL(url);
    const refusals: Error[] = [];
    for (const send of new Set([acceptedBy.get(origin) ?? first, ...choices])) {
      try {
        const response = await send(url, init);
        acceptedBy.set(origin, send);
        return response;
      } catch (error) {
        if (!(error instanceof NotConnected && /certificate/.test(error.message))) throw error;
        refusals.push(error);
      }
    }
    throw refusals.find(({ message }) => !isOfUnknownIssuer(message)) ?? refusals[0];
  };
}

/**
 * Returns the sets of root certificates to try after `ca`. Each is PEM text, or undefined for
 * Deno's default roots.
 */
function furtherRoots(ca: string | undefined): (string | undefined)[] {
  const system = systemRoots(tls).join("\n");
  return [...ca === undefined ? [] : [undefined], ...system === "" ? [] : [system]];
}

/**
 * Returns Deno's own `fetch`, trusting the system's roots as well as its default ones. That `fetch`
 * refuses a self-signed certificate even if it is among the roots, so such a server is asked
 * through {@link trustingFetch}.
 */
export function systemFetch(trust: Trust): Fetch {
  const client = Deno.createHttpClient({ caCerts: systemRoots(tls) });
  const direct = trustingFetch(trust);
  const selfSigned = new Set<string>();
  return (url, init) => {
    const { origin } = new URL(url);
    if (selfSigned.has(origin)) return direct(url, init);
    return fetch(url, { ...init, client }).catch((error) => {
      if (!`${error} ${error?.cause}`.includes("CaUsedAsEndEntity")) throw error;
      selfSigned.add(origin);
      return direct(url, init);
    });
  };
}
