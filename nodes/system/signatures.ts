/** Reads and checks the signature of an X.509 certificate (RFC 5280, section 4.1). */
import { Buffer } from "node:buffer";
import { createHash, type X509Certificate } from "node:crypto";

/** One value in DER, the encoding of certificates. */
interface Element {
  readonly tag: number;
  readonly content: Buffer;
  readonly whole: Buffer;
}

const [BIT_STRING, SEQUENCE, VERSION] = [0x03, 0x30, 0xa0];
const P521_BYTES = 66;
/** What stands before the digest in an RSA signature (RFC 8017, section 9.2). */
const DIGEST_INFO: Readonly<Record<string, string>> = {
  256: "3031300d060960864801650304020105000420",
  384: "3041300d060960864801650304020205000430",
  512: "3051300d060960864801650304020305000440",
};

/** The values in these bytes. Throws unless each has its one valid encoding, and under 64 KiB. */
function elementsIn(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  while (bytes.length > 0) {
    const first = bytes.readUInt8(1);
    const length = first < 0x80 ? first : bytes.readUIntBE(2, first - 0x80);
    const header = length < 0x80 ? 2 : length < 0x100 ? 3 : 4;
    const isShortest = header === 2 ? first === length : first === 0x7e + header;
    if (!isShortest || header + length > bytes.length) throw new RangeError("not in DER");
    const whole = bytes.subarray(0, header + length);
    elements.push({ tag: bytes.readUInt8(0), content: whole.subarray(header), whole });
    bytes = bytes.subarray(whole.length);
  }
  return elements;
}

/** Throws if anything but the signed part and the signature is not as its issuer wrote it. */
function partsOf({ raw }: X509Certificate): { signed: Buffer; key: Buffer; signature: Buffer } {
  const [outer, ...after] = elementsIn(raw);
  const [signed, algorithm, signature, ...more] = elementsIn(outer?.content ?? Buffer.of());
  const [, ownAlgorithm, , , , key] = elementsIn(signed?.content ?? Buffer.of())
    .filter(({ tag }) => tag !== VERSION);
  if (
    outer?.tag !== SEQUENCE || !signed || !key || after.length + more.length > 0 ||
    !ownAlgorithm || !algorithm?.whole.equals(ownAlgorithm.whole) ||
    signature?.tag !== BIT_STRING || signature.content[0] !== 0
  ) throw new RangeError("not a certificate in DER");
  return { signed: signed.whole, key: key.whole, signature: signature.content.subarray(1) };
}

/** False if bytes that no signature covers were added or changed, which anybody can do to a copy. */
export function isUnaltered(certificate: X509Certificate): boolean {
  try {
    return Boolean(partsOf(certificate));
  } catch {
    return false;
  }
}

/** Only later versions have the field for it. */
export function isVersion1({ raw }: X509Certificate): boolean {
  const contentOf = (bytes: Buffer) => bytes.subarray(2 + Math.max(0, bytes.readUInt8(1) - 0x80));
  return contentOf(contentOf(raw))[0] !== VERSION;
}

/** The name alone proves nothing: a new CA often has that of the old one, and a false one may too. */
export async function hasSigned(
  issuer: X509Certificate,
  certificate: X509Certificate,
): Promise<boolean> {
  if (issuer.subject !== certificate.issuer) return false;
  try {
    return certificate.verify(issuer.publicKey);
  } catch {
    return await hasLargeKeySigned(issuer, certificate).catch(() => false);
  }
}

/** Deno's TLS takes CAs with P-521, or with RSA above 4,096 bits, but its `verify` throws for them. */
async function hasLargeKeySigned(
  issuer: X509Certificate,
  certificate: X509Certificate,
): Promise<boolean> {
  const { signed, signature } = partsOf(certificate);
  const { signatureAlgorithm = "" } = certificate as { signatureAlgorithm?: string };
  const bits = /sha(256|384|512)/i.exec(signatureAlgorithm)?.[1] ?? "";
  const { modulus, exponent = "" } = issuer.toLegacyObject();
  if (modulus !== undefined) {
    const digest = createHash(`sha${bits}`).update(signed).digest("hex");
    const expected = `00${DIGEST_INFO[bits]}${digest}`.padStart(2 * signature.length - 4, "f");
    const [n, s] = [BigInt(`0x${modulus}`), BigInt(`0x${signature.toString("hex")}`)];
    const power = [...BigInt(exponent).toString(2)]
      .reduce((result, bit) => result * result * (bit === "1" ? s : 1n) % n, 1n);
    return signature.length === Math.ceil(n.toString(16).length / 2) &&
      power === BigInt(`0x0001${expected}`);
  }
  const ecdsa = { name: "ECDSA", namedCurve: "P-521", hash: `SHA-${bits}` };
  const spki = Uint8Array.from(partsOf(issuer).key);
  const key = await crypto.subtle.importKey("spki", spki, ecdsa, false, ["verify"]);
  const numbers = elementsIn(elementsIn(signature)[0]?.content ?? Buffer.of())
    .flatMap(({ content }) => [...new Uint8Array(P521_BYTES), ...content].slice(-P521_BYTES));
  return await crypto.subtle.verify(ecdsa, key, Uint8Array.from(numbers), Uint8Array.from(signed));
}
