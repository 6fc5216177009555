/** Which certificates a command trusts: `--ca`, or else `DYNAMO_CA`. */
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
  /** PEM; undefined if none was given. */
  readonly ca: string | undefined;
  /** Whether the system's roots count as well. */
  readonly isCaAdded: boolean;
}

/**
 * The variable may have been set for a node, and mean nothing for this command. So it adds to the
 * system's roots as it does there, and a fault in it is only a warning. Throws {@link ClusterError}.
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
 * A {@link directFetch}. Unless `ca` replaces them, Deno's default roots and then the system's are tried
 * after it, as each connection would parse all of them. The roots that accept a server are remembered.
 */
export function trustingFetch({ ca, isCaAdded }: Trust, lookup?: LookupFunction): Fetch {
  const first = directFetch(ca, lookup);
  if (ca !== undefined && !isCaAdded) return first;
  let choices: Fetch[] | undefined;
  const acceptedBy = new Map<string, Fetch>();
  return async (url, given) => {
    if (!/^https:/i.test(url)) return await first(url, given);
    choices ??= [first, ...furtherRoots(ca).map((roots) => directFetch(roots, lookup))];
    // A stream could be sent only once.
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

/** PEM, or undefined for Deno's default roots. */
function furtherRoots(ca: string | undefined): (string | undefined)[] {
  const system = systemRoots(tls).join("\n");
  return [...ca === undefined ? [] : [undefined], ...system === "" ? [] : [system]];
}

/**
 * Deno's own `fetch`, with the system's roots beside its default ones. It refuses a self-signed
 * certificate even if that is among them, so such a server is asked with {@link trustingFetch}.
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
