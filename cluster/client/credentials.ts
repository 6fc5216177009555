/** The token and the CA of a load, from files or the environment. No message shows their content. */
import type { Access } from "../../lib/experiments/load/target.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { secretsIn, validateSecrets } from "../../nodes/system/secret.ts";

export const TOKEN_VARIABLE = "DYNAMO_KV_TOKEN";

/** Throws {@link RangeError} for a file that cannot be read or used. */
export function readAccess(tokenFile: string | undefined, caFile: string | undefined): Access {
  const { token, ca } = readCredentials(tokenFile, caFile);
  return {
    token,
    isTokenForAnyServer: tokenFile !== undefined,
    // Deno's own `fetch` refuses a self-signed certificate, and would hand the token to a proxy.
    fetch: token === undefined && ca === undefined ? fetch : directFetch(ca),
  };
}

/** Throws {@link RangeError} for a file that cannot be read or used. */
export function readCredentials(
  tokenFile: string | undefined,
  caFile: string | undefined,
): { readonly token: string | undefined; readonly ca: string | undefined } {
  const file = tokenFile ?? (Deno.env.get(`${TOKEN_VARIABLE}_FILE`) || undefined);
  const text = file === undefined
    ? Deno.env.get(TOKEN_VARIABLE) || undefined
    : readFile(tokenFile === undefined ? `${TOKEN_VARIABLE}_FILE` : "--kv-token-file", file);
  const invalid = text === undefined ? null : validateSecrets(text);
  if (invalid !== null) {
    throw new RangeError(`${file ?? TOKEN_VARIABLE} must contain a valid token: ${invalid}`);
  }
  const token = text === undefined ? undefined : secretsIn(text)[0];
  const ca = caFile === undefined ? undefined : readFile("--ca", caFile);
  if (ca !== undefined && !ca.includes("-----BEGIN CERTIFICATE-----")) {
    throw new RangeError(`--ca must be a PEM file: ${caFile} has no BEGIN CERTIFICATE line`);
  }
  return { token, ca };
}

function readFile(flag: string, path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    // Without the path, which may be the token itself, given by mistake.
    const [reason] = (error as Error).message.split(":");
    throw new RangeError(`${flag} must name a file that can be read: ${reason}`);
  }
}
