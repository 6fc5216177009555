/**
 * Checks a node's TLS certificates at its start and after a reload: when they expire, and whether
 * they work.
 */
import type { X509Certificate } from "node:crypto";
import { dateText } from "../system/certificate_dates.ts";
import { systemRoots } from "../system/trust.ts";
import { certificatesIn, type Credentials, USABLE_KEYS } from "./credentials.ts";
import type { TlsOptions } from "./tls_front.ts";

type TlsFiles = Pick<Credentials, "tls" | "ca">;

/**
 * The object identifiers of the extended key usage and of `serverAuth` (RFC 5280, 4.2.1.12), as DER
 * in hex. Deno does not parse this extension.
 */
const EXTENDED_KEY_USAGE = "0603551d25";
const SERVER_AUTH = "06082b06010505070301";
const FOR_CLIENTS = "Its extended key usage lacks serverAuth";

export interface CertificateInUse {
  /** The name of the flag whose file contains the certificate. */
  readonly file: "cert" | "ca";
  readonly fingerprint: string;
  /** The certificate's name in messages, such as "the certificate 'CN=n1' of --cert". */
  readonly name: string;
  /** The beginning of the certificate's validity, in milliseconds since 1970. */
  readonly startsAtMs: number;
  readonly endsAtMs: number;
}

/**
 * Returns the certificates whose dates matter: the node's own and its issuers. Other certificates
 * in `--ca` are ignored, such as the old CA during a rotation. If `--ca` has no issuer of this
 * node, the certificate in it that expires last is used instead.
 */
export function certificatesInUse({ tls, ca }: TlsFiles): CertificateInUse[] {
  const own = tls === undefined ? [] : certificatesIn(tls.cert, "--cert");
  const trusted = trustedIn(ca);
  const chain = chainOf(own, trusted);
  const issuers = sharedBy(chain, trusted);
  const describe = (file: CertificateInUse["file"]) => (each: X509Certificate) => ({
    file,
    fingerprint: each.fingerprint256,
    name: `the certificate '${each.subject?.replaceAll("\n", ", ") ?? ""}' of --${file}`,
    startsAtMs: Date.parse(each.validFrom),
    endsAtMs: Date.parse(each.validTo),
  });
  return [
    ...sharedBy(chain, own).map(describe("cert")),
    ...(issuers.length > 0 ? issuers : latestFirst(trusted).slice(0, 1)).map(describe("ca")),
  ];
}

/** Returns a message if the certificate has expired or is not yet valid, and null otherwise. */
export function whyOutOfDate({ name, startsAtMs, endsAtMs }: CertificateInUse): string | null {
  if (Date.now() > endsAtMs) return `${name} has expired (valid until ${dateText(endsAtMs)})`;
  if (Date.now() >= startsAtMs) return null;
  return `${name} is not yet valid (valid from ${dateText(startsAtMs)})`;
}

/**
 * Returns the reason why the node at `url` must not switch from the `old` files to the `next`, or
 * null if it may. The host name and the issuer are checked only if the old certificate had them
 * right: a node behind a proxy, or with only clients, may need neither.
 */
export async function whyUnusable(
  old: TlsFiles,
  next: TlsFiles,
  url: string | undefined,
): Promise<string | null> {
  const known = certificatesInUse(old).map(({ fingerprint }) => fingerprint);
  const added = certificatesInUse(next).filter(({ fingerprint }) => !known.includes(fingerprint));
  const outOfDate = added.map(whyOutOfDate).find((why) => why !== null);
  if (outOfDate !== undefined) return outOfDate;
  if (old.tls === undefined || next.tls === undefined) return null;
  const noHandshake = await whyNoHandshake(next.tls);
  if (noHandshake !== null) return noHandshake;
  const wrongHost = await whyWrongHost(next.tls, url);
  if (wrongHost !== null && await whyWrongHost(old.tls, url) === null) return wrongHost;
  const refusal = await whyRefusedByPeers(next.tls, next.ca);
  if (refusal === null) return null;
  if (leadsToCa(old.tls, old.ca) && !leadsToCa(next.tls, next.ca)) {
    return "no certificate of --ca has signed that of --cert. Add its issuer to --ca, or the " +
      "missing intermediate certificate to --cert";
  }
  // If peers refuse the old certificate too, as after it has expired, do not block a new secret or
  // CA.
  if (await whyRefusedByPeers(old.tls, old.ca) !== null) return null;
  return refusalText(next.tls, refusal);
}

/**
 * Returns the reason why the node could not complete a handshake even with a client that verifies
 * nothing; null if it can.
 */
export async function whyNoHandshake(tls: TlsOptions): Promise<string | null> {
  const failure = await shakeHands(tls, { ca: tls.cert, rejectUnauthorized: false });
  if (failure?.side !== "server") return null;
  // The runtime reports "unsupported protocol" for every cause, so derive the cause from the key.
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = ownIn(tls).publicKey;
  const kind = details?.namedCurve ?? (type === "rsa" ? `RSA-${details?.modulusLength}` : type);
  const cause = /^(prime256v1|secp(384|521)r1|ed25519|RSA-(2048|3072|4096))$/.test(kind ?? "")
    ? "Deno cannot use them. Known causes are an unknown critical extension, a key with a compressed point, " +
      "and thousands of names"
    : `the key is ${kind}, and must be ${USABLE_KEYS}`;
  return `--cert and --key allow no TLS handshake: ${cause} (${failure.message})`;
}

/**
 * Returns the reason why peers with the same `--ca` would refuse the node at `url`; null if they
 * would accept it. This is only a warning, because a proxy or another client may still accept the
 * node.
 */
export async function certificateWarning(files: TlsFiles, url: string): Promise<string | null> {
  const { tls, ca } = files;
  // A certificate that is expired or not yet valid gets a separate warning.
  if (tls === undefined || certificatesInUse(files).some(whyOutOfDate)) return null;
  if (isOnlyForClients(tls)) {
    return `many clients would refuse the certificate of --cert. ${FOR_CLIENTS}`;
  }
  // A node without peers needs no `--ca` for a self-signed certificate.
  const refusal = await whyRefusedByPeers(tls, ca || tls.cert);
  return refusal === null ? await whyWrongHost(tls, url) : refusalText(tls, refusal);
}

function refusalText(tls: TlsOptions, refusal: string): string {
  return `peers would refuse the certificate of --cert (${refusal}). ${likelyCauseOfRefusal(tls)}`;
}

function likelyCauseOfRefusal(tls: TlsOptions): string {
  const { ca: isCa, subject, issuer } = ownIn(tls);
  if (isOnlyForClients(tls)) return FOR_CLIENTS;
  if (isCa && subject !== issuer) return "It is marked as a CA (CA:TRUE), and is not self-signed";
  return "It needs a trusted issuer and its whole chain, signed with SHA-256 or better";
}

function isOnlyForClients(tls: TlsOptions): boolean {
  const { raw } = ownIn(tls);
  return raw.includes(EXTENDED_KEY_USAGE, "hex") && !raw.includes(SERVER_AUTH, "hex");
}

function ownIn({ cert }: TlsOptions): X509Certificate {
  return certificatesIn(cert, "--cert")[0] as X509Certificate;
}

function trustedIn(ca: string | undefined): X509Certificate[] {
  return ca ? certificatesIn(ca, "--ca") : [];
}

/** Returns the chain of the first certificate in `own`: that certificate, its issuer, and so on. */
function chainOf(own: X509Certificate[], trusted: X509Certificate[]): X509Certificate[] {
  const candidates = latestFirst([...trusted, ...own]);
  const chain = own.slice(0, 1);
  for (const each of chain) {
    if (seemsSigned(each, each)) break;
    const issuer = candidates.find((other) => !chain.includes(other) && seemsSigned(other, each));
    if (issuer !== undefined) chain.push(issuer);
  }
  return chain;
}

/**
 * True if `issuer` appears to have signed the certificate. This only selects the certificates whose
 * dates are watched; the handshake decides what is trusted.
 */
function seemsSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  if (issuer.subject !== certificate.issuer) return false;
  try {
    return certificate.verify(issuer.publicKey);
  } catch {
    // Deno cannot verify every kind of signature, so the matching name has to be enough.
    return true;
  }
}

/** True if the certificate's chain leads to a certificate in `ca`, regardless of their dates. */
function leadsToCa({ cert }: TlsOptions, ca: string | undefined): boolean {
  const trusted = trustedIn(ca);
  return sharedBy(chainOf(certificatesIn(cert, "--cert"), trusted), trusted).length > 0;
}

function sharedBy(some: X509Certificate[], others: X509Certificate[]): X509Certificate[] {
  return some.filter((each) =>
    others.some((other) => other.fingerprint256 === each.fingerprint256)
  );
}

function latestFirst(certificates: X509Certificate[]): X509Certificate[] {
  return certificates.toSorted((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
}

async function whyWrongHost(tls: TlsOptions, url: string | undefined): Promise<string | null> {
  if (url === undefined) return null;
  const { checkServerIdentity } = await import("node:tls");
  const own = ownIn(tls);
  const host = new URL(url).hostname.replace(/^\[(.*)\]$/, "$1");
  if (checkServerIdentity(host, own.toLegacyObject()) === undefined) return null;
  return `the certificate of --cert is for ${own.subjectAltName ?? own.subject}, and not for ` +
    `${host}, the host of the node's URL`;
}

/**
 * Returns the error with which a peer would refuse the certificate, or null. Peers trust `ca`,
 * Deno's default roots and the system's roots, so each is tried.
 */
async function whyRefusedByPeers(tls: TlsOptions, ca: string | undefined): Promise<string | null> {
  const failure = await shakeHands(tls, { ca: ca || undefined });
  if (failure === null || await shakeHands(tls, {}) === null) return null;
  const system = systemRoots(await import("node:tls"));
  return await shakeHands(tls, { ca: system }) === null ? null : failure.message;
}

interface HandshakeFailure {
  /** The side of the handshake that failed first. */
  readonly side: "server" | "client";
  readonly message: string;
}

/** Runs a TLS handshake in memory, without checking the host name. Returns null if it succeeds. */
async function shakeHands(
  tls: TlsOptions,
  trust: { readonly ca?: string | string[] | undefined; readonly rejectUnauthorized?: false },
): Promise<HandshakeFailure | null> {
  const [{ duplexPair }, { connect, createServer }] = await Promise.all([
    import("node:stream"),
    import("node:tls"),
  ]);
  const [near, far] = duplexPair();
  const { promise, resolve } = Promise.withResolvers<HandshakeFailure | null>();
  const failAs = (side: HandshakeFailure["side"]) => ({ message }: Error) =>
    resolve({ side, message });
  try {
    const server = createServer(tls, (accepted) => accepted.on("error", failAs("server")));
    server.on("tlsClientError", failAs("server")).emit("connection", far);
  } catch (error) {
    return { side: "server", message: (error as Error).message };
  }
  const client = connect({ ...trust, socket: near, checkServerIdentity: () => undefined });
  client.on("error", failAs("client")).once("secureConnect", () => resolve(null));
  return await promise.finally(() => [client, near, far].forEach((each) => each.destroy()));
}
