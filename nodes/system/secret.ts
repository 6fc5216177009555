/**
 * The cluster's secret. It authenticates peers and administrators. It comes from a file or the
 * environment, never from the command line. It is compared in constant time, so that the time of a
 * refusal does not reveal how much of a guess was right.
 *
 * While the secret changes, its file has two lines: the first is sent, and both are accepted.
 */
import { Buffer } from "node:buffer";
import { timingSafeEqual } from "node:crypto";

const SECRET_CHARACTERS_MIN = 8;
const SECRET_CHARACTERS_MAX = 1_024;
/** In any case, and with one or more spaces after it (RFC 9110, sections 11.1 and 11.4). */
const SCHEME = /^bearer +/i;

/** The secret to send, from the file of a cluster that was launched here. */
export async function readSecret(file: string): Promise<string> {
  return secretsIn(await Deno.readTextFile(file))[0];
}

/** The lines of a file of secrets or tokens. */
export function secretsIn(text: string): [string, ...string[]] {
  return text.trim().split(/\s*\n\s*/) as [string, ...string[]];
}

/** Why the text is not one or two valid secrets; null if it is. */
export function validateSecrets(text: string): string | null {
  const secrets = secretsIn(text);
  if (secrets.length > 2) return `it must have one or two lines: it has ${secrets.length}`;
  return secrets.map(validateSecret).find((invalid) => invalid !== null) ?? null;
}

/** Why the text is not a valid secret; null if it is. The result never contains the text. */
export function validateSecret(secret: string): string | null {
  if (secret.length < SECRET_CHARACTERS_MIN || secret.length > SECRET_CHARACTERS_MAX) {
    return `it must have ${SECRET_CHARACTERS_MIN} to ${SECRET_CHARACTERS_MAX} characters: it has ${secret.length}`;
  }
  if (!/^[!-~]+$/.test(secret)) {
    return "it must be printable ASCII without spaces, as it is sent in a header";
  }
  return null;
}

/** Checks `Authorization: Bearer …` against the accepted secrets. */
export class BearerCheck {
  private expected: readonly Buffer[] = [];

  /** Without a secret, nothing passes. */
  constructor(...secrets: (string | null | undefined)[]) {
    this.accept(...secrets);
  }

  /** Replaces the accepted secrets. */
  accept(...secrets: (string | null | undefined)[]): void {
    this.expected = secrets.flatMap((secret) => secret ? [Buffer.from(secret)] : []);
  }

  /** `authorization`: the header's value; null if there is none. */
  passes(authorization: string | null): boolean {
    if (authorization === null) return false;
    const scheme = SCHEME.exec(authorization);
    if (scheme === null) return false;
    const given = Buffer.from(authorization.slice(scheme[0].length));
    // timingSafeEqual needs equal lengths; the length itself need not be hidden.
    return this.expected.some((each) =>
      given.length === each.length && timingSafeEqual(given, each)
    );
  }
}
