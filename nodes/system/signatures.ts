/** Reads and checks the signature of an X.509 certificate (RFC 5280, section 4.1). */
import { Buffer } from "node:buffer";
import { createHash, type X509Certificate } from "node:crypto";

/** One element in DER, the binary encoding of certificates: its tag, content and whole bytes. */
interface Element {
  readonly tag: number;
  readonly content: Buffer;
  readonly whole: Buffer;
}

interface Parts {
  readonly signed: Buffer;
  /** The certificate's own public key, in DER. */
  readonly key: Buffer;
  /** The DER identifier of the signature's algorithm, in hex. */
  readonly algorithm: string;
  readonly signature: Buffer;
}

const BIT_STRING = 0x03;
const SEQUENCE = 0x30;
const VERSION = 0xa0;
const P521_BYTES = 66;
/**
 * The object identifiers, in hex, of each SHA-2 hash (named by RSA-PSS) and of its two signatures.
 */
const HASHES = [
  { size: 256, id: "608648016503040201", rsa: "2a864886f70d01010b", ecdsa: "2a8648ce3d040302" },
  { size: 384, id: "608648016503040202", rsa: "2a864886f70d01010c", ecdsa: "2a8648ce3d040303" },
  { size: 512, id: "608648016503040203", rsa: "2a864886f70d01010d", ecdsa: "2a8648ce3d040304" },
] as const;
const RSA_PSS = "2a864886f70d01010a";

/** Returns the size of an element's tag and length in their shortest form, for under 64 KiB. */
function headerBytesFor(length: number): number {
  if (length < 0x80) return 2;
  return length < 0x100 ? 3 : 4;
}

/** Parses a series of DER elements. Throws unless each is minimally encoded and under 64 KiB. */
function elementsIn(bytes: Buffer): Element[] {
  const elements: Element[] = [];
  while (bytes.length > 0) {
    const first = bytes.readUInt8(1);
    const length = first < 0x80 ? first : bytes.readUIntBE(2, first - 0x80);
    const header = headerBytesFor(length);
    const isShortest = header === 2 ? first === length : first === 0x7e + header;
    if (!isShortest || header + length > bytes.length) throw new RangeError("not in DER");
    const whole = bytes.subarray(0, header + length);
    elements.push({ tag: bytes.readUInt8(0), content: whole.subarray(header), whole });
    bytes = bytes.subarray(whole.length);
  }
  return elements;
}

/**
 * Splits a certificate into its parts. Throws if the bytes outside the signed part are not
 * canonical.
 */
function partsOf({ raw }: X509Certificate): Parts {
  const [outer, ...after] = elementsIn(raw);
  const [signed, algorithm, signature, ...more] = elementsIn(outer?.content ?? Buffer.of());
  const [, ownAlgorithm, , , , key] = elementsIn(signed?.content ?? Buffer.of())
    .filter(({ tag }) => tag !== VERSION);
  if (
    outer?.tag !== SEQUENCE || !signed || !key || after.length + more.length > 0 ||
    !ownAlgorithm || !algorithm?.whole.equals(ownAlgorithm.whole) ||
    signature?.tag !== BIT_STRING || signature.content[0] !== 0
  ) throw new RangeError("not a certificate in DER");
  return {
    signed: signed.whole,
    key: key.whole,
    algorithm: algorithm.whole.toString("hex"),
    signature: signature.content.subarray(1),
  };
}

/**
 * False if a certificate's unsigned bytes were added to or changed, which anybody can do to a copy.
 */
export function isUnaltered(certificate: X509Certificate): boolean {
  try {
    return Boolean(partsOf(certificate));
  } catch {
    return false;
  }
}

/** True for an X.509 version 1 certificate, recognised by its lack of a version field. */
export function isVersion1({ raw }: X509Certificate): boolean {
  const contentOf = (bytes: Buffer) => bytes.subarray(2 + Math.max(0, bytes.readUInt8(1) - 0x80));
  return contentOf(contentOf(raw))[0] !== VERSION;
}

/**
 * True if `issuer`'s key has signed the certificate. A matching name alone proves nothing: a new CA
 * often has the old one's name, and a forged CA may too.
 *
 * Deno's TLS accepts three kinds of signature that its `verify` cannot check: RSA above 4,096 bits,
 * RSA-PSS, and P-521. This file checks those itself.
 */
export async function hasSigned(
  issuer: X509Certificate,
  certificate: X509Certificate,
): Promise<boolean> {
  if (issuer.subject !== certificate.issuer) return false;
  const checks = [
    () => certificate.verify(issuer.publicKey),
    () => hasRsaSigned(issuer, partsOf(certificate)),
    () => hasP521Signed(issuer, partsOf(certificate)),
  ];
  for (const check of checks) {
    // A check throws for a key or algorithm that it does not handle, which counts as no match.
    if (await Promise.resolve().then(check).catch(() => false)) return true;
  }
  return false;
}

/** Verifies an RSA signature with PKCS #1 v1.5 or PSS padding (RFC 8017, 8.2.2 and 9.1.2). */
function hasRsaSigned(issuer: X509Certificate, { signed, algorithm, signature }: Parts): boolean {
  const { modulus, exponent = "" } = issuer.toLegacyObject();
  const n = BigInt(`0x${modulus}`);
  const s = BigInt(`0x${signature.toString("hex")}`);
  const bits = n.toString(2).length;
  if (s >= n || signature.length !== Math.ceil(bits / 8)) return false;
  // Raise the signature to the public exponent modulo n, by square-and-multiply.
  const power = [...BigInt(exponent).toString(2)]
    .reduce((result, bit) => result * result * (bit === "1" ? s : 1n) % n, 1n);
  const { size, id } = hashOf(algorithm);
  const hash = (...parts: Uint8Array[]) =>
    createHash(`sha${size}`).update(Buffer.concat(parts)).digest();
  const digest = hash(signed);
  if (!algorithm.includes(RSA_PSS)) {
    // PKCS #1 v1.5: the result must be the bytes 01, FF…FF and 00, then the digest in DER.
    const [info, length] = [digest.length + 17, digest.length].map((each) => each.toString(16));
    const end = `0030${info}300d0609${id}050004${length}${digest.toString("hex")}`;
    return power === BigInt(`0x01${end.padStart(2 * signature.length - 4, "f")}`);
  }
  // PSS: unmask the block with MGF1, take its salt, and check the hash of digest and salt.
  const encodedBytes = Math.ceil((bits - 1) / 8);
  const encoded = Buffer.from(power.toString(16).padStart(2 * encodedBytes, "0"), "hex");
  if (power >> BigInt(bits - 1) !== 0n || encoded.at(-1) !== 0xbc) return false;
  const seed = encoded.subarray(-digest.length - 1, -1);
  const block = Uint8Array.from(encoded.subarray(0, -digest.length - 1), (byte, at) => {
    const mask = hash(seed, Buffer.of(0, 0, 0, at / digest.length));
    return (byte ^ mask.readUInt8(at % digest.length)) &
      (at === 0 ? 0xff >> (8 * encodedBytes - bits + 1) : 0xff);
  });
  const marker = block.findIndex((byte) => byte !== 0);
  return block[marker] === 1 &&
    hash(new Uint8Array(8), digest, block.subarray(marker + 1)).equals(seed);
}

async function hasP521Signed(issuer: X509Certificate, parts: Parts): Promise<boolean> {
  const { signed, algorithm, signature } = parts;
  const ecdsa = { name: "ECDSA", namedCurve: "P-521", hash: `SHA-${hashOf(algorithm).size}` };
  const spki = Uint8Array.from(partsOf(issuer).key);
  const key = await crypto.subtle.importKey("spki", spki, ecdsa, false, ["verify"]);
  const numbers = elementsIn(elementsIn(signature)[0]?.content ?? Buffer.of())
    .flatMap(({ content }) => [...new Uint8Array(P521_BYTES), ...content].slice(-P521_BYTES));
  return await crypto.subtle.verify(ecdsa, key, Uint8Array.from(numbers), Uint8Array.from(signed));
}

function hashOf(algorithm: string): typeof HASHES[number] {
  const hash = HASHES.find(({ id, rsa, ecdsa }) =>
    [id, rsa, ecdsa].some((oid) => algorithm.includes(oid))
  );
  if (hash === undefined) throw new RangeError("not signed with SHA-2");
  return hash;
}
