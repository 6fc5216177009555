/**
 * The cluster's secret. It authenticates peers and administrators. It comes from a file or the
 * environment, never from the command line. It is compared in constant time, so that the time of a
 * refusal does not reveal how much of a guess was right.
 *
 * While the secret changes, its file has two lines: the first is sent, and both are accepted.
 */
import { Buffer } from "node:buffer";
import { timingSafeEqual } from "node:crypto";
import { fileText } from "../../lib/file_text.ts";

const SECRET_CHARACTERS_MIN = 8;
const SECRET_CHARACTERS_MAX = 1_024;
const WRAP_ADVICE = "If one secret was wrapped, put it on one line";
const COMMENT_ADVICE = "A comment needs a space after its #";
/** Matches the Bearer scheme in any case, with its trailing spaces (RFC 9110, 11.1 and 11.4). */
const SCHEME = /^bearer +/i;

/** Reads the secret to send, which is the first one in a locally launched cluster's secret file. */
export async function readSecret(file: string): Promise<string> {
  return secretsIn(fileText(await Deno.readFile(file)))[0];
}

/**
 * Returns the lines of a file of secrets or tokens, without blank lines and comments. A line that
 * is a valid secret never counts as a comment, because a secret may begin with `#`.
 */
export function secretsIn(text: string): [string, ...string[]] {
  const [first = "", ...rest] = linesOf(text).filter((line) => !isComment(line));
  return [first, ...rest];
}

function linesOf(text: string): string[] {
  return text.trim().split(/\s*[\r\n]\s*/);
}

function isComment(line: string): boolean {
  return line.startsWith("#") && validateSecret(line) !== null;
}

/** Returns why a file's text is not one or two valid secrets, or null if it is. */
export function validateSecrets(text: string): string | null {
  const secrets = secretsIn(text);
  const hasComment = linesOf(text).some(isComment);
  if (hasComment && secrets[0] === "") return "it has nothing but a comment";
  // A divider such as #-------- among comments must not be mistaken for the secret.
  if ((hasComment || secrets.length > 2) && secrets.some((line) => line.startsWith("#"))) {
    return `a line that begins with # could be a comment or a secret. ${COMMENT_ADVICE}`;
  }
  if (secrets.length > 2) {
    return `it must have one or two lines: it has ${secrets.length}. ${WRAP_ADVICE}`;
  }
  if (secrets.some((line) => /\s#/.test(line))) return "a comment needs a line of its own";
  const [first, second = null] = secrets.map(validateSecret);
  if (first !== null || second === null) return first ?? null;
  return `its second line is read as a second secret, and ${second}. ${WRAP_ADVICE}`;
}

/**
 * Returns a warning if valid secrets look like a mistake, such as quotes, and otherwise null. They
 * are still used unchanged, because the other nodes of a running cluster have read them the same
 * way.
 */
export function warningAbout([first, second]: readonly string[]): string | null {
  if (first === undefined) return null;
  if (second !== undefined && [first, second].some((line) => line.startsWith("#"))) {
    return `a line that begins with # is read as a secret. ${COMMENT_ADVICE}`;
  }
  if (second !== undefined && second.length < first.length) {
    return `its two lines are read as two secrets, of which the first is sent. ${WRAP_ADVICE}`;
  }
  if (/^(["']).*\1$/.test(first)) return "the quotes around it are read as part of the secret";
  return /^DYNAMO_\w+=/.test(first) ? "the variable's name is read as part of the secret" : null;
}

/** Returns why the text is not a valid secret, or null if it is. The message never quotes it. */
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

  /** Takes the accepted secrets. If there are none, every request is refused. */
  constructor(...secrets: (string | null | undefined)[]) {
    this.accept(...secrets);
  }

  /** Replaces the accepted secrets. */
  accept(...secrets: (string | null | undefined)[]): void {
    this.expected = secrets.flatMap((secret) => secret ? [Buffer.from(secret)] : []);
  }

  /** True if the Authorization header's value has an accepted secret. Null means no header. */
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
