/**
 * Verifies that a trusted CA has really signed a server's certificate. Every connection that is
 * opened with `node:tls` must pass this check before it sends anything.
 *
 * If a chain has a certificate of X.509 version 1, or a malformed one, Deno 2.9.6 only compares the
 * issuers' names, and checks no signature and no date. An impostor can add such a certificate to
 * any chain, so every chain is checked.
 *
 * Deno's default roots are a built-in list, so this file also supplies the system's roots, which
 * connections get as a list. DENO_TLS_CA_STORE=system would not work: Deno may read it before this
 * code can set it, and it then refuses every connection if SSL_CERT_FILE names a missing file.
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { delimiter, join } from "node:path";
import type { TLSSocket } from "node:tls";
import { outOfDateText } from "./certificate_dates.ts";
import { hasSigned, isUnaltered } from "./signatures.ts";

type Tls = Pick<typeof import("node:tls"), "getCACertificates">;

const STORE_VARIABLE = "DENO_TLS_CA_STORE";
/** Matches the file names from `openssl rehash`, the only ones OpenSSL trusts in SSL_CERT_DIR. */
const HASHED_NAME = /^[\da-f]{8}\.\d+$/;
const UNSIGNED = "no trusted CA has signed the certificate";
/** A cache of parsed root certificates by their PEM text, because the default roots are many. */
const knownRoots = new Map<string, readonly X509Certificate[]>();
let knownSystemRoots: string[] | undefined;

/** Returns Deno's default roots as PEM, or none if this process lacks permission to list them. */
export function usualRoots(tls: Tls): string[] {
  const { state } = Deno.permissions.querySync({ name: "sys", kind: "ca" });
  return state === "granted" ? tls.getCACertificates() : [];
}

/**
 * Returns the roots of the system's store, SSL_CERT_FILE and SSL_CERT_DIR, as PEM. They are read
 * once. There are none if the user has set DENO_TLS_CA_STORE, or if the process lacks a permission
 * to read them.
 */
export function systemRoots(tls: Tls): string[] {
  const isAllowed = (["env", "sys", "read"] as const)
    .map((name) => Deno.permissions.querySync({ name }))
    .every(({ state, partial }) => state === "granted" && !partial);
  return knownSystemRoots ??= isAllowed && !Deno.env.has(STORE_VARIABLE)
    ? [...new Set([...rootsOfStore(tls), ...rootsOfFolders()].flatMap(rootsIn).map(String))]
    : [];
}

/**
 * Adds the system's store to Deno's default roots, the only ones that its KV Connect client uses.
 */
export function addSystemRootsToDefaults(tls: Tls): void {
  if (systemRoots(tls).length === 0 || rootsOfStore(tls).length === 0) return;
  Deno.env.set(STORE_VARIABLE, "mozilla,system");
}

function rootsOfStore(tls: Tls): string[] {
  return unlessUnreadable(() => tls.getCACertificates("system"));
}

/** Reads the roots in SSL_CERT_DIR. Deno 2.9.6 ignores it, and 2.9.10 accepts only one folder. */
function rootsOfFolders(): string[] {
  const folders = Deno.env.get("SSL_CERT_DIR")?.split(delimiter).filter(Boolean) ?? [];
  return folders.flatMap((folder) =>
    unlessUnreadable(() => [...Deno.readDirSync(folder)])
      .filter(({ name }) => HASHED_NAME.test(name))
      .flatMap(({ name }) => unlessUnreadable(() => [Deno.readTextFileSync(join(folder, name))]))
  );
}

/** Returns what `read` returns, or nothing if it throws, so one bad file spares the other roots. */
function unlessUnreadable<T>(read: () => T[]): T[] {
  try {
    return read();
  } catch {
    return [];
  }
}

/** True if a handshake's error suggests an unknown issuer, so that other roots might succeed. */
export function isOfUnknownIssuer(message: string): boolean {
  return /unable to (verify|get)|self.signed|signature failure|no trusted CA/.test(message);
}

/**
 * Rejects unless the server of a newly connected socket can be trusted. `ca` is the PEM text that
 * the socket was given, or undefined for the default roots.
 */
export async function requireTrusted(
  socket: TLSSocket,
  ca: string | readonly string[] | undefined,
): Promise<void> {
  // Node.js checks chains correctly itself. A socket with an `authorizationError` is connected only
  // because the user has set NODE_TLS_REJECT_UNAUTHORIZED=0.
  if (!("Deno" in globalThis) || socket.authorizationError) return;
  // Collect the chain. Deno links certificates in the order sent, and a self-signed one to itself.
  const linked = new Set([socket.getPeerCertificate(true)]);
  for (const each of linked) linked.add(each.issuerCertificate ?? each);
  const sent = [...linked].map(({ raw }) => new X509Certificate(raw));
  const roots = [ca ?? usualRoots(await import("node:tls"))].flat().flatMap(rootsIn);
  // If the chain leads to a root that cannot be listed, such as DENO_CERT, Deno has fully checked
  // it.
  const namesRoot = sent.some(({ issuer }) => roots.some(({ subject }) => subject === issuer));
  const refusal = ca === undefined && !namesRoot ? null : await whyUntrusted(sent, roots);
  if (refusal !== null) throw new Error(refusal);
}

/**
 * Returns why a chain is untrusted. Returns null if valid signatures lead from the first of `sent`,
 * through others of them in any order, to one of the roots.
 */
export async function whyUntrusted(
  sent: readonly X509Certificate[],
  roots: readonly X509Certificate[],
): Promise<string | null> {
  const [own, ...others] = sent;
  // If Deno cannot parse a certificate, it does not make the server prove that it has the key.
  if (own === undefined || !isUnaltered(own)) return "the certificate is malformed";
  let refusal = UNSIGNED;
  const reached = new Set([own]);
  for (const each of reached) {
    const outOfDate = whyOutOfDate(each);
    if (outOfDate !== null) {
      refusal = outOfDate;
      continue;
    }
    for (const root of roots) {
      if (root.raw.equals(each.raw) || await hasSigned(root, each)) return null;
    }
    for (const issuer of others) {
      if (reached.has(issuer) || !await hasSigned(issuer, each)) continue;
      // Only a CA may sign. Otherwise any server with a real certificate could forge other hosts'.
      if (issuer.ca) reached.add(issuer);
      else refusal = `${UNSIGNED}: an issuer in its chain is not marked as a CA`;
    }
  }
  return refusal;
}

function whyOutOfDate({ validFrom, validTo }: X509Certificate): string | null {
  const startsAtMs = Date.parse(validFrom);
  const endsAtMs = Date.parse(validTo);
  if (Date.now() < startsAtMs) return outOfDateText("before", startsAtMs);
  return Date.now() <= endsAtMs ? null : outOfDateText("after", endsAtMs);
}

function rootsIn(pem: string): readonly X509Certificate[] {
  const blocks = pem.matchAll(/-----BEGIN [\w ]*CERTIFICATE-----([^-]+)/g);
  const roots = knownRoots.get(pem) ?? [...blocks].flatMap(([, text = ""]) => {
    try {
      return [new X509Certificate(Buffer.from(text, "base64"))];
    } catch {
      // Skip a root that cannot be parsed, as the runtime does.
      return [];
    }
  });
  knownRoots.set(pem, roots);
  return roots;
}
