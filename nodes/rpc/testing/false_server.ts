/**
 * A TLS 1.3 server (RFC 8446) on the loopback interface that presents any bytes as its chain, with
 * any key. The runtimes' own servers refuse a malformed certificate, or one that their key does not
 * match, so they cannot test whether a client refuses it. This server answers no request.
 */
import { Buffer } from "node:buffer";
import * as crypto from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { makeCertificate, type TestCertificate } from "./make_certificate.ts";

/** The certificates that a server presents, in DER, and the key with which it signs. */
interface Presented {
  readonly chain: readonly Buffer[];
  readonly key: string;
}

const [HANDSHAKE, APPLICATION_DATA] = [22, 23];
const [SERVER_HELLO, EXTENSIONS, CERTIFICATE, CERTIFICATE_VERIFY, FINISHED] = [2, 8, 11, 15, 20];
const hex = (text: string) => Buffer.from(text, "hex");
const [EMPTY, ZEROS] = [Buffer.alloc(0), Buffer.alloc(32)];
/** The start of an X25519 key share, and that of such a public key in DER. */
const [KEY_SHARE, X25519] = [hex("001d0020"), hex("302a300506032b656e032100")];
const TAG_BYTES = 16;

const hash = (...parts: Buffer[]) => crypto.hash("sha256", Buffer.concat(parts), "buffer");
const hmac = (key: Buffer, data: Buffer) => crypto.createHmac("sha256", key).update(data).digest();

/** Joins the parts, and puts their length before them, in `width` bytes. */
function sized(width: number, ...parts: Buffer[]): Buffer {
  const all = Buffer.concat([Buffer.alloc(width), ...parts]);
  all.writeUIntBE(all.length - width, 0, width);
  return all;
}

const message = (type: number, ...parts: Buffer[]) =>
  Buffer.concat([Buffer.of(type), sized(3, ...parts)]);

/** HKDF-Expand-Label (section 7.1). */
function expand(secret: Buffer, label: string, context = EMPTY, length = 32): Buffer {
  const info = [Buffer.of(0, length), sized(1, Buffer.from(`tls13 ${label}`)), sized(1, context)];
  return hmac(secret, Buffer.concat([...info, Buffer.of(1)])).subarray(0, length);
}

/** Encrypts the first record under a secret, and appends its tag. Encrypting twice decrypts. */
function sealed(secret: Buffer, header: Buffer, plain: Buffer): Buffer {
  const [key, iv] = [expand(secret, "key", EMPTY, 16), expand(secret, "iv", EMPTY, 12)];
  const cipher = crypto.createCipheriv("aes-128-gcm", key, iv).setAAD(header);
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Returns the records that answer a ClientHello, and the secret of the client's request. */
function shakeHands(clientHello: Buffer, { chain, key }: Presented) {
  const own = crypto.generateKeyPairSync("x25519");
  const share = clientHello.subarray(clientHello.lastIndexOf(KEY_SHARE) + 4).subarray(0, 32);
  const spki = { format: "der", type: "spki" } as const;
  const publicKey = crypto.createPublicKey({ key: Buffer.concat([X25519, share]), ...spki });
  const ownShare = own.publicKey.export(spki).subarray(X25519.length);
  const hello = message(
    SERVER_HELLO,
    hex("0303"),
    crypto.randomBytes(32),
    clientHello.subarray(38, 39 + clientHello.readUInt8(38)), // the session's id
    hex("130100"), // AES-128-GCM, without compression
    sized(2, hex("002b00020304"), hex("0033"), sized(2, KEY_SHARE, ownShare)),
  );
  const next = (secret: Buffer, input: Buffer) => hmac(expand(secret, "derived", hash()), input);
  const shared = crypto.diffieHellman({ privateKey: own.privateKey, publicKey });
  const handshakeSecret = next(hmac(ZEROS, ZEROS), shared);
  const secret = expand(handshakeSecret, "s hs traffic", hash(clientHello, hello));

  const entries = chain.flatMap((each) => [sized(3, each), sized(2)]);
  const sent = [
    message(EXTENSIONS, sized(2)),
    message(CERTIFICATE, sized(1), sized(3, ...entries)),
  ];
  const transcript = () => hash(clientHello, hello, ...sent);
  const purpose = Buffer.from(`${" ".repeat(64)}TLS 1.3, server CertificateVerify\0`);
  const proof = crypto.sign("sha256", Buffer.concat([purpose, transcript()]), key);
  sent.push(message(CERTIFICATE_VERIFY, hex("0403"), sized(2, proof)));
  sent.push(message(FINISHED, hmac(expand(secret, "finished"), transcript())));

  const plain = Buffer.concat([...sent, Buffer.of(HANDSHAKE)]);
  const header = Buffer.of(APPLICATION_DATA, 3, 3, 0, 0);
  header.writeUInt16BE(plain.length + TAG_BYTES, 3);
  const encrypted = [header, sealed(secret, header, plain)];
  return {
    answer: Buffer.concat([Buffer.of(HANDSHAKE, 3, 3), sized(2, hello), ...encrypted]),
    requestSecret: expand(next(handshakeSecret, ZEROS), "c ap traffic", transcript()),
  };
}

/** True if the record is the first under `secret`, and has data, as opposed to an alert. */
function isRequest(record: Buffer, secret: Buffer): boolean {
  const [header, body] = [record.subarray(0, 5), record.subarray(5)];
  const plain = sealed(secret, header, body.subarray(0, -TAG_BYTES)).subarray(0, -TAG_BYTES);
  return sealed(secret, header, plain).equals(body) && plain.at(-1) === APPLICATION_DATA;
}

function serve(socket: Socket, presented: Presented, onRequest: () => void): void {
  let unread = EMPTY;
  let handshake: ReturnType<typeof shakeHands> | undefined;
  socket.on("error", () => {}).on("data", (bytes: Buffer) => {
    unread = Buffer.concat([unread, bytes]);
    while (unread.length >= 5 && unread.length >= 5 + unread.readUInt16BE(3)) {
      const record = unread.subarray(0, 5 + unread.readUInt16BE(3));
      unread = unread.subarray(record.length);
      if (handshake === undefined) {
        handshake = shakeHands(record.subarray(5), presented);
        socket.write(handshake.answer);
      } else if (isRequest(record, handshake.requestSecret)) {
        onRequest();
        socket.destroy();
      }
    }
  });
}

/** True if the client that `ask` runs sends a request to a server that presents this chain. */
export async function getsRequest(
  presented: Presented,
  ask: (url: string) => Promise<unknown>,
): Promise<boolean> {
  let hasRequest = false;
  const server = createServer((socket) => serve(socket, presented, () => hasRequest = true));
  await once(server.listen(0, "127.0.0.1"), "listening");
  try {
    // A certificate of X.509 version 1 cannot name an IP address.
    await ask(`https://localhost:${(server.address() as AddressInfo).port}`);
  } finally {
    await once(server.close(), "close");
  }
  return hasRequest;
}

/** Returns a real chain below `ca`, and chains that anybody can make from public certificates. */
export function chainsBelow(ca: TestCertificate) {
  const issue = (issuer: TestCertificate, more = {}) =>
    makeCertificate({ name: "localhost", host: "localhost", issuer, ...more });
  const der = ({ cert }: TestCertificate) => new crypto.X509Certificate(cert).raw;
  const keyIn = ({ cert }: TestCertificate) =>
    new crypto.X509Certificate(cert).publicKey.export({ format: "der", type: "spki" });
  const withKey = (real: TestCertificate, other: TestCertificate) =>
    hex(
      der(real).toString("hex").replace(keyIn(real).toString("hex"), keyIn(other).toString("hex")),
    );
  const padded = (bytes: Buffer) => Buffer.concat([bytes, Buffer.of(0)]);
  const longLength = (bytes: Buffer) => Buffer.concat([hex("308300"), bytes.subarray(2)]);

  const middle = issue(ca, { name: "middle", isCa: true });
  const [leaf, direct, old] = [issue(middle), issue(ca), issue(ca, { isVersion1: true })];
  const falseMiddle = makeCertificate({ name: "middle" });
  const falseLeaf = issue(falseMiddle);
  const [alteredLeaf, alteredMiddle] = [withKey(direct, falseLeaf), withKey(middle, falseMiddle)];
  const chains = {
    "a leaf with another key": [alteredLeaf],
    "a leaf with another key and a byte added": [padded(alteredLeaf)],
    "an intermediate with another key": [der(falseLeaf), alteredMiddle],
    "an intermediate with another key and a byte added": [der(falseLeaf), padded(alteredMiddle)],
    "an intermediate with another key and a longer length": [
      der(falseLeaf),
      longLength(alteredMiddle),
    ],
    "a copied leaf": [der(direct)],
    "a copied leaf with a byte added": [padded(der(direct))],
    "a copied leaf with a longer length": [longLength(der(direct))],
    "a copied leaf of version 1": [der(old)],
  };
  return {
    real: { chain: [der(leaf), der(middle)], key: leaf.key },
    forged: Object.entries(chains).map(([name, chain]) => ({ name, chain, key: falseLeaf.key })),
  };
}
