/** Says that a certificate has expired, or is not valid yet. The client library loads it in Node.js too. */

/** Deno's `node:tls` has this code for an unknown issuer, and also for a certificate out of date. */
const UNVERIFIED = "UNABLE_TO_VERIFY_LEAF_SIGNATURE";

/** A certificate's time, given in ms since 1970, as text. */
export function dateText(atMs: number): string {
  return new Date(atMs).toISOString().replace(/T(.{8}).*/, " $1 UTC");
}

/**
 * The message for an error of `node:tls` in the handshake with `hostname`. Where that error may hide a
 * wrong date, Deno's own TLS client makes a second handshake, as its error names the date. Nothing is
 * sent on that connection, and `signal` ends it.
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

/** For a certificate that is not valid `"before"` or `"after"` a time, in the words of OpenSSL. */
export function outOfDateText(side: string, atMs: number): string {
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
