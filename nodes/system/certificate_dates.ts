/**
 * Words the error for a certificate that has expired or is not yet valid. The client library uses
 * this file too, so it must also run in Node.js.
 */

/**
 * The error code of Deno's `node:tls` for both an unknown issuer and an out-of-date certificate.
 */
const UNVERIFIED = "UNABLE_TO_VERIFY_LEAF_SIGNATURE";

/** Formats a time in ms since 1970 as a UTC date and time, for messages about certificates. */
export function dateText(atMs: number): string {
  return new Date(atMs).toISOString().replace(/T(.{8}).*/, " $1 UTC");
}

/**
 * Returns the message for a failed `node:tls` handshake with `hostname`. If the error may hide an
 * out-of-date certificate, a second handshake is made with Deno's own TLS client, whose error names
 * the date. Nothing is sent on that connection, and `signal` aborts it.
 */
export async function explainTlsError(
  error: Error & { readonly code?: string | undefined },
  hostname: string,
  port: number,
  signal: AbortSignal = new AbortController().signal,
): Promise<string> {
  if (error.code !== UNVERIFIED || !("Deno" in globalThis)) return error.message;
  const refusal = await shakeHands(hostname, port, signal).then(() => "", String);
  const [, side, seconds] = /not valid (after|before) (\d+)/.exec(refusal) ?? [];
  return side === undefined ? error.message : outOfDateText(side, Number(seconds) * 1_000);
}

/** Returns OpenSSL's wording for a certificate that is not valid `"before"` or `"after"` a time. */
function outOfDateText(side: string, atMs: number): string {
  return side === "after"
    ? `certificate has expired (valid until ${dateText(atMs)})`
    : `certificate is not yet valid (valid from ${dateText(atMs)})`;
}

async function shakeHands(hostname: string, port: number, signal: AbortSignal): Promise<void> {
  const plain = await Deno.connect({ hostname, port, signal });
  const connection = await Deno.startTls(plain, { hostname });
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  signal.addEventListener("abort", reject);
  try {
    await Promise.race([connection.handshake(), aborted]);
  } finally {
    signal.removeEventListener("abort", reject);
    connection.close();
  }
}
