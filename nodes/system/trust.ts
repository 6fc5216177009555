/**
 * Supplies the root certificates that TLS connections trust. The runtime verifies the chains.
 *
 * Deno's default roots are a built-in list, so this file adds the system's roots, which
 * connections get as a list. DENO_TLS_CA_STORE=system would not work: Deno may read it before this
 * code can set it, and it then refuses every connection if SSL_CERT_FILE names a missing file.
 */
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import { delimiter, join } from "node:path";

type Tls = Pick<typeof import("node:tls"), "getCACertificates">;

const STORE_VARIABLE = "DENO_TLS_CA_STORE";
/** Matches the file names from `openssl rehash`, the only ones OpenSSL trusts in SSL_CERT_DIR. */
const HASHED_NAME = /^[\da-f]{8}\.\d+$/;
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

/** Reads the roots in SSL_CERT_DIR. Deno itself accepts only one folder there. */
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
  return /unable to (verify|get)|self.signed|signature failure/.test(message);
}

function rootsIn(pem: string): X509Certificate[] {
  const blocks = pem.matchAll(/-----BEGIN [\w ]*CERTIFICATE-----([^-]+)/g);
  return [...blocks].flatMap(([, text = ""]) => {
    try {
      return [new X509Certificate(Buffer.from(text, "base64"))];
    } catch {
      // Skip a root that cannot be parsed, as the runtime does.
      return [];
    }
  });
}
