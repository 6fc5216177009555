/** When a node's certificates end, and whether new ones would work where the old ones do. */
import type { X509Certificate } from "node:crypto";
import { dateText } from "../system/certificate_dates.ts";
import { isVersion1 } from "../system/signatures.ts";
import { requireTrusted } from "../system/trust.ts";
import { certificatesIn, type Credentials } from "./credentials.ts";
import type { TlsOptions } from "./tls_front.ts";

type TlsFiles = Pick<Credentials, "tls" | "ca">;

export interface CertificateInUse {
  /** The flag whose file has it. */
  readonly file: "cert" | "ca";
  readonly fingerprint: string;
  /** For messages, such as "the certificate 'CN=n1' of --cert". */
  readonly name: string;
  /** In ms since 1970. */
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  /** Whether it is the node's own, and of X.509 version 1. */
  readonly isOwnVersion1: boolean;
}

/**
 * The node's certificate and its issuers. Other certificates of `--ca` do not count, such as the old
 * one during a change. If `--ca` has no issuer of this node, its last certificate to end counts.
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
    isOwnVersion1: each === own[0] && isVersion1(each),
  });
  return [
    ...sharedBy(chain, own).map(describe("cert")),
    ...(issuers.length > 0 ? issuers : latestFirst(trusted).slice(0, 1)).map(describe("ca")),
  ];
}

/** Null while the certificate is valid. */
export function whyOutOfDate({ name, startsAtMs, endsAtMs }: CertificateInUse): string | null {
  if (Date.now() > endsAtMs) return `${name} has expired (valid until ${dateText(endsAtMs)})`;
  if (Date.now() >= startsAtMs) return null;
  return `${name} is not yet valid (valid from ${dateText(startsAtMs)})`;
}

/**
 * Why the node at `url` must not change from `old` to `next`; null if it may. Name and issuer count only
 * if the old certificate had them right: behind a proxy, or for clients alone, a node may need neither.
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
  const [oldOwn, own] = [ownIn(old.tls), ownIn(next.tls)];
  const host = url === undefined ? null : new URL(url).hostname.replace(/^\[(.*)\]$/, "$1");
  if (host !== null && await isFor(oldOwn, host) && !await isFor(own, host)) {
    return `the certificate of --cert is for ${own.subjectAltName ?? own.subject}, and not for ` +
      `${host}, the host of the node's URL`;
  }
  const refusal = await whyRefusedByPeers(next.tls, next.ca);
  if (refusal === null) return null;
  if (leadsToCa(old.tls, old.ca) && !leadsToCa(next.tls, next.ca)) {
    return "no certificate of --ca has signed that of --cert. Add its issuer to --ca, or the " +
      "missing intermediate certificate to --cert";
  }
  // An old certificate that has expired must not hold up a new secret or CA.
  if (await whyRefusedByPeers(old.tls, old.ca) !== null) return null;
  return `peers would refuse the certificate of --cert (${refusal}). It needs a trusted issuer ` +
    "and its whole chain, and must be one for servers";
}

function ownIn({ cert }: TlsOptions): X509Certificate {
  return certificatesIn(cert, "--cert")[0] as X509Certificate;
}

function trustedIn(ca: string | undefined): X509Certificate[] {
  return ca ? certificatesIn(ca, "--ca") : [];
}

/** The first of `own`, its issuer, that one's issuer, and so on. */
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

/** This only chooses whose dates are watched. Whom to trust is decided in `system/trust.ts`. */
function seemsSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  if (issuer.subject !== certificate.issuer) return false;
  try {
    return certificate.verify(issuer.publicKey);
  } catch {
    // Deno cannot check every kind of signature.
    return true;
  }
}

/** Whatever the dates are. */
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

async function isFor(certificate: X509Certificate, host: string): Promise<boolean> {
  const { checkServerIdentity } = await import("node:tls");
  return checkServerIdentity(host, certificate.toLegacyObject()) === undefined;
}

/** Peers trust `ca` and the system's roots. */
async function whyRefusedByPeers(tls: TlsOptions, ca: string | undefined): Promise<string | null> {
  return await whyRefused(tls, undefined) && await whyRefused(tls, ca || undefined);
}

/** The error of a handshake in memory, whatever the host; null if there is none. */
async function whyRefused(tls: TlsOptions, ca: string | undefined): Promise<string | null> {
  const [{ duplexPair }, { connect, createServer }] = await Promise.all([
    import("node:stream"),
    import("node:tls"),
  ]);
  const [near, far] = duplexPair();
  const { promise, resolve } = Promise.withResolvers<string | null>();
  const fail = ({ message }: Error) => resolve(message);
  const server = createServer(tls, (accepted) => accepted.on("error", fail));
  server.on("tlsClientError", fail).emit("connection", far);
  const client = connect({ socket: near, ca, checkServerIdentity: () => undefined });
  client.on("error", fail).once("secureConnect", () => {
    requireTrusted(client, ca).then(() => resolve(null), fail);
  });
  return await promise.finally(() => [client, near, far].forEach((each) => each.destroy()));
}
