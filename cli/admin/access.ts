/** How `admin` reaches a cluster: the flags of all verbs, and requests with the secret and a deadline. */
import { type Command, InvalidArgumentError } from "commander";
import type { Fetch } from "../../lib/client/http.ts";
import { askForJson, type JsonRequest, NodeError } from "../../lib/client/node_requests.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { secretsIn, validateSecrets } from "../../nodes/system/secret.ts";
import { EXIT_REFUSED, integer, items, timed } from "../options.ts";

/** The exit code if a check fails or the cluster is not well. */
export const EXIT_UNWELL = 1;
const TIMEOUT_MS = 5_000;
const SECRET_SOURCES = "--secret-file, DYNAMO_SECRET or DYNAMO_SECRET_FILE";

/** Ends the command with one line and an exit code. */
export class AdminError extends Error {
  override name = "AdminError";

  /** `refusal` is the failed request behind the error, if there is one. */
  constructor(message: string, readonly exitCode: number, readonly refusal?: NodeError) {
    super(message);
  }
}

export interface CommonFlags {
  readonly url?: readonly string[];
  readonly secretFile?: string;
  readonly ca?: string;
  readonly timeout?: number;
  readonly json?: boolean;
}

export function addCommonFlags(command: Command): Command {
  return command
    .option("--url <urls>", "one or more nodes, separated by commas; they name the others", urls)
    .option(
      "--secret-file <file>",
      "the cluster's secret (default: DYNAMO_SECRET or DYNAMO_SECRET_FILE)",
    )
    .option("--ca <file>", "the certificates to trust, as PEM (default: those of the system)")
    .option(
      "--timeout <ms>",
      `how long a node may take to answer (default: ${TIMEOUT_MS})`,
      timed(integer(1, 3_600_000)),
    )
    .option("--json", "print the result as JSON");
}

function urls(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...items(text).map(nodeUrl)];
}

/** Parses an argument as the URL of a node. */
export function nodeUrl(text: string): string {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) {
    return url.origin;
  }
  throw new InvalidArgumentError("A node's URL has no path, and looks like http://127.0.0.1:9101.");
}

/** `isOpen`: the route needs no secret, so none is sent. */
type Question = Partial<Pick<JsonRequest, "method" | "json" | "timeoutMs" | "signal">> & {
  readonly isOpen?: boolean;
};

export class Access {
  readonly urls: readonly string[];
  readonly isJson: boolean;
  readonly timeoutMs: number;
  /** Null if none was given. */
  readonly secret: string | null;
  /** Trusts `--ca`, and uses no proxy. */
  readonly fetch: Fetch;

  /** Throws {@link AdminError} for flags or files that cannot be used. */
  constructor({ url, secretFile, ca, timeout = TIMEOUT_MS, json = false }: CommonFlags) {
    if (url === undefined) {
      throw new AdminError("--url must name a node, such as http://127.0.0.1:9101", EXIT_REFUSED);
    }
    this.urls = url;
    this.isJson = json;
    this.timeoutMs = timeout;
    this.secret = secretOf(secretFile);
    this.fetch = directFetch(ca === undefined ? undefined : certificatesIn(ca));
  }

  /** Call it first in a verb that cannot work without the secret. */
  requireSecret(): string {
    if (this.secret !== null) return this.secret;
    throw new AdminError(`this needs the cluster's secret: give ${SECRET_SOURCES}`, EXIT_REFUSED);
  }

  /** The JSON that the node at `url` answers. Throws {@link AdminError}, which names the cause. */
  async ask<T>(url: string, path: string, { isOpen, ...question }: Question = {}): Promise<T> {
    const secret = isOpen ? null : this.requireSecret();
    try {
      const request = { url: `${url}${path}`, secret, timeoutMs: this.timeoutMs, ...question };
      return await askForJson<T>(request, this.fetch);
    } catch (error) {
      throw error instanceof NodeError ? explained(url, error) : error;
    }
  }
}

/** For `catch`: turns a failed request into a value, and lets defects pass. */
export function asFailure(error: unknown): AdminError {
  if (error instanceof AdminError) return error;
  throw error;
}

/** Says in an operator's words why a request to `url` failed, and whether the input is to blame. */
function explained(url: string, error: NodeError): AdminError {
  const { code, status } = error;
  const detail = error.message.replace(`${url}: `, "").slice(0, 1_000);
  const wrong = (text: string) => new AdminError(`${url} ${text}`, EXIT_REFUSED, error);
  const unwell = (text: string) => new AdminError(`${url} ${text}`, EXIT_UNWELL, error);
  if (code === "timed-out") return new AdminError(detail, EXIT_UNWELL, error);
  if (code === "unauthorized") return wrong("refuses the secret: it is not this cluster's");
  if (code === "bad-answer") return wrong("is not a Dynamo node: its answer is not JSON");
  if (code.startsWith("http-")) {
    return (status ?? 0) >= 500
      ? unwell(`answers HTTP ${status}: it is not a Dynamo node, or a proxy whose node is down`)
      : wrong(`is not a Dynamo node: it answers HTTP ${status}`);
  }
  if (status !== null) return (status === 400 ? wrong : unwell)(`answers: ${detail}`);
  if (/ECONNREFUSED/.test(detail)) return unwell("is down: the connection was refused");
  if (/ENOTFOUND|EAI_AGAIN/.test(detail)) return unwell("is unreachable: its name is not known");
  if (/certificate|issuer/i.test(detail)) {
    return wrong(`has a certificate that is not trusted (${detail}): check the host name and --ca`);
  }
  if (/InvalidContentType|corrupt message|wrong version number/i.test(detail)) {
    return wrong("does not speak TLS: try http://");
  }
  const isPlain = url.startsWith("http:") && /Parse Error|hang up|ECONNRESET/i.test(detail);
  return unwell(`is unreachable: ${detail}${isPlain ? ". If it uses TLS, try https://" : ""}`);
}

/** The secret to send. While a cluster changes its secret, the file has two, and the first is sent. */
function secretOf(flag: string | undefined): string | null {
  const file = flag ?? (Deno.env.get("DYNAMO_SECRET_FILE") || undefined);
  const source = flag === undefined ? "DYNAMO_SECRET_FILE" : "--secret-file";
  const text = file === undefined ? Deno.env.get("DYNAMO_SECRET") || null : textOf(source, file);
  if (text === null) return null;
  const [secret] = secretsIn(text);
  const invalid = validateSecrets(text);
  if (invalid === null) return secret;
  const message = `${file ?? "DYNAMO_SECRET"} must contain a valid secret: ${invalid}`;
  throw new AdminError(message, EXIT_REFUSED);
}

function certificatesIn(path: string): string {
  const text = textOf("--ca", path);
  if (text.includes("-----BEGIN CERTIFICATE-----")) return text;
  const message = `--ca must be a PEM file: ${path} has no BEGIN CERTIFICATE line`;
  throw new AdminError(message, EXIT_REFUSED);
}

function textOf(source: string, path: string): string {
  try {
    return Deno.readTextFileSync(path);
  } catch (error) {
    // Without the path, which may be the secret itself, given by mistake.
    const [reason] = (error as Error).message.split(":");
    throw new AdminError(`${source} must name a file that can be read: ${reason}`, EXIT_REFUSED);
  }
}
