/**
 * A node's secret, token and certificates. They are read at the start and again on SIGHUP. No message
 * shows their content.
 */
import { createPrivateKey, createPublicKey, X509Certificate } from "node:crypto";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeFlags } from "../config/flags.ts";
import type { NodeLog } from "../system/log.ts";
import { secretsIn, validateSecrets, warningAbout } from "../system/secret.ts";
import { readUserFile } from "../system/user_file.ts";
import type { TlsOptions } from "./tls_front.ts";

export interface Credentials {
  /**
   * The cluster's secret, which the node sends to its peers and accepts from them; null if it has
   * none.
   */
  readonly secret: string | null;
  /** A second secret that is accepted but not sent, while the cluster rotates its secret. */
  readonly secondSecret: string | null;
  readonly kvToken: string | null;
  readonly secondKvToken: string | null;
  /** The certificate and key for TLS. Without them, the node serves cleartext. */
  readonly tls: TlsOptions | undefined;
  /** The certificates to trust in addition to the system's, in PEM format. */
  readonly ca: string | undefined;
}

export const USABLE_KEYS = "RSA of 2048 to 4096 bits, P-256, P-384, P-521 or Ed25519";

type Files = Pick<NodeFlags, "secretFile" | "kvTokenFile" | "cert" | "key" | "ca">;

/**
 * Reads the credentials from their files or the environment. For a reload, `old` has the values in
 * use. Throws {@link ConfigError}.
 */
export function readCredentials(files: Files, old?: Credentials): Credentials {
  const [secret = null, secondSecret = null] = readSecrets(
    "--secret-file",
    files.secretFile,
    "DYNAMO_SECRET",
  );
  const [kvToken = null, secondKvToken = null] = readSecrets(
    "--kv-token-file",
    files.kvTokenFile,
    "DYNAMO_KV_TOKEN",
  );
  if (old !== undefined) {
    refuseTruncated("--secret-file", [secret, secondSecret], [old.secret, old.secondSecret]);
    refuseTruncated("--kv-token-file", [kvToken, secondKvToken], [old.kvToken, old.secondKvToken]);
  }
  const ca = files.ca === undefined ? undefined : readFlagFile("--ca", files.ca);
  // A node may start with an empty `--ca` file. But a file that becomes empty later is probably
  // half written, and is refused.
  if (ca !== undefined && ca !== (old?.ca ?? "")) certificatesIn(ca, `--ca ${files.ca}`);
  return { secret, secondSecret, kvToken, secondKvToken, tls: readTls(files), ca };
}

/**
 * Throws if the last value read is only the beginning of a value in use. The file is then probably
 * still being written.
 */
function refuseTruncated(flag: string, read: (string | null)[], inUse: (string | null)[]): void {
  const last = read.findLast((value) => value !== null);
  if (!last || inUse.includes(last) || !inUse.some((value) => value?.startsWith(last))) return;
  throw new ConfigError(`${flag} seems half written: it ends within a value that is in use`);
}

/** Returns the names of the credentials that have changed, for the log. */
export function changesBetween(old: Credentials, next: Credentials): string[] {
  const parts = (of: Credentials): Record<string, unknown> => ({
    secret: [of.secret, of.secondSecret],
    token: [of.kvToken, of.secondKvToken],
    certificate: of.tls,
    CA: of.ca,
  });
  return Object.entries(parts(next))
    .filter(([name, part]) => JSON.stringify(part) !== JSON.stringify(parts(old)[name]))
    .map(([name]) => name);
}

/**
 * Returns the text of the file that a flag names. Throws {@link ConfigError} if it cannot be read.
 */
export function readFlagFile(flag: string, path: string): string {
  try {
    return readUserFile(path, flag === "--initial-config" ? "JSON file" : "file of credentials");
  } catch (error) {
    throw new ConfigError(`Cannot read ${flag} ${path}: ${(error as Error).message}`);
  }
}

/**
 * Logs how the secret and the token were interpreted, in the cases where the operator may have
 * meant something else.
 */
export function logReading(credentials: Credentials, log: NodeLog): void {
  const { secret, secondSecret, kvToken, secondKvToken } = credentials;
  const read = { "the secret": [secret, secondSecret], "the token": [kvToken, secondKvToken] };
  for (const [name, both] of Object.entries(read)) {
    const lines = both.filter((line) => line !== null);
    const warning = warningAbout(lines);
    if (warning !== null) log.warn(`${name}: ${warning}`);
    else if (lines.length > 1) log.info(`${name} has two lines, and each is accepted by itself`);
  }
  if (read["the token"].some((line) => line !== null && read["the secret"].includes(line))) {
    log.warn("the token is also the secret, so every client can administer the cluster");
  }
}

/**
 * Returns the secrets in the file, or in the environment variable if no file is given. Returns an
 * empty list if there is neither.
 */
function readSecrets(flag: string, path: string | undefined, variable: string): string[] {
  const text = path === undefined ? environment(variable) : readFlagFile(flag, path);
  if (text === undefined) return [];
  const invalid = validateSecrets(text);
  if (invalid === null) return secretsIn(text);
  throw new ConfigError(`${path ?? variable} must contain a valid secret: ${invalid}`);
}

/**
 * Returns an environment variable, or undefined without the permission to read it. The launcher's
 * nodes lack that permission, and get their secrets in files.
 */
export function environment(variable: string): string | undefined {
  const { state } = Deno.permissions.querySync({ name: "env", variable });
  return state === "granted" ? Deno.env.get(variable) : undefined;
}

/** Returns all environment variables, or none without the permission to list them. */
export function wholeEnvironment(): Record<string, string> {
  const { state, partial } = Deno.permissions.querySync({ name: "env" });
  return state === "granted" && !partial ? Deno.env.toObject() : {};
}

/**
 * Reads the certificate and the key, and checks that they match. `node:tls` would accept the key of
 * another certificate, and then fail every handshake.
 */
function readTls(files: Files): TlsOptions | undefined {
  if (files.cert === undefined || files.key === undefined) return undefined;
  const cert = readFlagFile("--cert", files.cert);
  const keyFile = readFlagFile("--key", files.key);
  // One file may have both the certificate and the key.
  const key = /-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?-----END .*\s*/.exec(keyFile)?.[0] ?? keyFile;
  const [own] = certificatesIn(cert, `--cert ${files.cert}`);
  const format = { type: "spki", format: "pem" } as const;
  try {
    const publicKey = createPublicKey(createPrivateKey(key)).export(format);
    if (publicKey === own?.publicKey.export(format)) return { cert, key };
  } catch {
    throw new ConfigError(
      `--key ${files.key} must be a private key in PEM, without a password: ${USABLE_KEYS}`,
    );
  }
  throw new ConfigError(`--key ${files.key} is not the key of --cert ${files.cert}`);
}

/**
 * Parses the certificates in a PEM text. Throws a {@link ConfigError} that names `source` if there
 * is none, or one is damaged.
 */
export function certificatesIn(pem: string, source: string): X509Certificate[] {
  const blocks = pem.split(/(?=-----BEGIN )/).filter((block) => /^-----BEGIN CERT/.test(block));
  try {
    if (blocks.length > 0) return blocks.map((block) => new X509Certificate(block));
  } catch {
    throw new ConfigError(`${source} must have certificates in PEM: one is cut or damaged`);
  }
  throw new ConfigError(`${source} must have certificates in PEM: it has none`);
}
