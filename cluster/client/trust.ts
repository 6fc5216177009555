/** Which certificates a command trusts: `--ca`, or else `DYNAMO_CA`. */
import type { LookupFunction } from "node:net";
import { type Fetch, NotConnected } from "../../lib/client/http.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { asFailure, ClusterError } from "./cluster_error.ts";
import { readFile } from "./credentials.ts";

export const CA_HELP =
  "certificates (PEM) to trust in place of the system's; DYNAMO_CA adds to them";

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

/** A {@link directFetch}. The system's roots come second, as each connection would parse all of them. */
export function trustingFetch({ ca, isCaAdded }: Trust, lookup?: LookupFunction): Fetch {
  const first = directFetch(ca, lookup);
  if (!isCaAdded) return first;
  const second = directFetch(undefined, lookup);
  const originsOfSecond = new Set<string>();
  return async (url, given) => {
    // A stream could be sent only once.
    const init = { ...given, body: given.body ? await new Response(given.body).bytes() : null };
    const { origin } = new URL(url);
    if (originsOfSecond.has(origin)) return await second(url, init);
    return await first(url, init).catch(async (error) => {
      if (!(error instanceof NotConnected && /certificate/.test(error.message))) throw error;
      const response = await second(url, init).catch((next) => {
        throw next instanceof NotConnected ? error : next;
      });
      originsOfSecond.add(origin);
      return response;
    });
  };
}
