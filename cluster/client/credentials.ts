/**
 * Reads the cluster's secret and the client token that a command was given. No message ever shows
 * their content.
 */
import { secretsIn, validateSecrets, warningAbout } from "../../nodes/system/secret.ts";
import { readUserFile } from "../../nodes/system/user_file.ts";
import { ClusterError } from "./cluster_error.ts";

/**
 * The sources of each credential. The flag names a file and takes precedence. Next comes the file
 * that the variable with the suffix `_FILE` names, and last the variable itself.
 */
const SOURCES = {
  secret: { flag: "--secret-file", variable: "DYNAMO_SECRET" },
  token: { flag: "--kv-token-file", variable: "DYNAMO_KV_TOKEN" },
} as const;

export const TOKEN_VARIABLE = SOURCES.token.variable;

/**
 * Returns the credential to send, or undefined if none was given. During a rotation its file holds
 * two, and the first is sent. Throws {@link ClusterError} if the credential is invalid.
 */
export function readCredential(name: keyof typeof SOURCES, given?: string): string | undefined {
  const { flag, variable } = SOURCES[name];
  const file = given ?? (Deno.env.get(`${variable}_FILE`)?.trim() || undefined);
  const text = file === undefined
    ? Deno.env.get(variable)?.trim() || undefined
    : readFile(given === undefined ? `${variable}_FILE` : flag, file);
  if (text === undefined) return undefined;
  const invalid = validateSecrets(text);
  const source = file ?? variable;
  if (invalid !== null) {
    throw new ClusterError("refused", `${source} must contain a valid ${name}: ${invalid}`);
  }
  const secrets = secretsIn(text);
  const warning = warningAbout(secrets);
  if (warning !== null) console.error(`warning: ${source}: ${warning}`);
  return secrets[0];
}

/** Throws {@link ClusterError} unless a secret was given. */
export function requireSecret(secret: string | undefined): string {
  if (secret !== undefined) return secret;
  const sources = "--secret-file, DYNAMO_SECRET or DYNAMO_SECRET_FILE";
  throw new ClusterError("refused", `this needs the cluster's secret: give ${sources}`);
}

/**
 * Reads the file that the flag or variable `source` names. Throws {@link ClusterError} if that
 * fails.
 */
export function readFile(source: string, path: string): string {
  try {
    return readUserFile(path, "file of credentials");
  } catch (error) {
    // The path is left out, because it may be the credential itself, given by mistake.
    const [reason] = (error as Error).message.split(":");
    throw new ClusterError("refused", `${source} must name a file that can be read: ${reason}`);
  }
}
