/** Makes X.509 certificates (RFC 5280) with any dates for tests, without `openssl`. */
import { Buffer } from "node:buffer";
import { generateKeyPairSync, randomBytes, sign } from "node:crypto";

export const DAY_MS = 86_400_000;

export interface TestCertificate {
  readonly name: string;
  /** The certificate as PEM text. */
  readonly cert: string;
  readonly key: string;
  readonly endsAtMs: number;
}

interface CertificateOptions {
  readonly name?: string;
  /**
   * The CA that signs. Without one, the result is a self-signed CA, as from `openssl req -x509`.
   */
  readonly issuer?: TestCertificate;
  readonly isCa?: boolean;
  readonly ip?: string;
  /** A host name for which the certificate is valid, in addition to `ip`. */
  readonly host?: string;
  /** True for an X.509 v1 certificate, which has no extensions. Its only host is its `name`. */
  readonly isVersion1?: boolean;
  readonly curve?: string;
  /** An extra X.509 extension to include, as DER in hex. */
  readonly extension?: string;
  /** When the certificate becomes valid, relative to the present. Negative means in the past. */
  readonly startsInMs?: number;
  readonly endsInMs?: number;
}

const [SEQUENCE, SET, BOOLEAN, INTEGER, BITS, OCTETS, OID, TEXT] = [48, 49, 1, 2, 3, 4, 6, 12];
const [UTC_TIME, VERSION, EXTENSIONS, DNS_NAME, IP_ADDRESS] = [0x17, 0xa0, 0xa3, 0x82, 0x87];

function der(tag: number, ...parts: ArrayLike<number>[]): Buffer {
  const content = Buffer.concat(parts.map((part) => Uint8Array.from(part)));
  return Buffer.concat([Uint8Array.from([tag, ...derLength(content.length)]), content]);
}

function derLength(length: number): number[] {
  if (length < 128) return [length];
  return length < 256 ? [0x81, length] : [0x82, length >> 8, length];
}

const oid = (hex: string) => der(OID, Buffer.from(hex, "hex"));
const ECDSA_WITH_SHA256 = der(SEQUENCE, oid("2a8648ce3d040302"));
const commonName = (name: string) =>
  der(SEQUENCE, der(SET, der(SEQUENCE, oid("550403"), der(TEXT, Buffer.from(name)))));
const time = (atMs: number) =>
  der(UTC_TIME, Buffer.from(new Date(atMs).toISOString().replace(/^..|[-T:]|\.\d+/g, "")));
const extension = (id: string, ...content: Buffer[]) =>
  der(SEQUENCE, oid(id), der(OCTETS, der(SEQUENCE, ...content)));

export function makeCertificate(options: CertificateOptions = {}): TestCertificate {
  const { name = "node", issuer, isCa = issuer === undefined, ip = "127.0.0.1" } = options;
  const { startsInMs = -100 * DAY_MS, endsInMs = 365 * DAY_MS } = options;
  const namedCurve = options.curve ?? "P-256";
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve });
  const key = privateKey.export({ type: "pkcs8", format: "pem" }) as string;
  const endsAtMs = Math.floor((Date.now() + endsInMs) / 1_000) * 1_000;
  const names = options.host === undefined ? [] : [der(DNS_NAME, Buffer.from(options.host))];
  const extensions = [
    extension("551d11", ...names, der(IP_ADDRESS, ip.split(".").map(Number))),
    extension("551d13", ...isCa ? [der(BOOLEAN, [255])] : []),
    Buffer.from(options.extension ?? "", "hex"),
  ];
  const signed = der(
    SEQUENCE,
    options.isVersion1 ? [] : der(VERSION, der(INTEGER, [2])),
    der(INTEGER, [1], randomBytes(8)),
    ECDSA_WITH_SHA256,
    commonName(issuer?.name ?? name),
    der(SEQUENCE, time(Date.now() + startsInMs), time(endsAtMs)),
    commonName(name),
    publicKey.export({ type: "spki", format: "der" }),
    options.isVersion1 ? [] : der(EXTENSIONS, der(SEQUENCE, ...extensions)),
  );
  const signature = der(BITS, [0], sign("sha256", signed, issuer?.key ?? key));
  const text = der(SEQUENCE, signed, ECDSA_WITH_SHA256, signature).toString("base64");
  const lines = text.match(/.{1,64}/g)?.join("\n");
  const cert = `-----BEGIN CERTIFICATE-----\n${lines}\n-----END CERTIFICATE-----\n`;
  return { name, cert, key, endsAtMs };
}
