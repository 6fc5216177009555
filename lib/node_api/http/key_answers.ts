/**
 * Turns the core's replies into the HTTP answers of `/kv/{key}`, for real and simulated nodes.
 *
 * Headers carry a value's metadata: a client sends `X-Dynamo-Context` back with its next write, and
 * `X-Dynamo-Siblings` is the number of concurrent values. A single value is returned byte for byte
 * as it was put. Several values are returned as JSON with status 300 Multiple Choices, and the
 * client reconciles them (SOSP 2007, section 4.4).
 */
import type { ClientReply, ReadReply, WriteReply } from "../../dynamo/types/client_messages.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { NodeId } from "../../dynamo/types/ids.ts";
import type { CausalContext } from "../../dynamo/versions/versions.ts";
import type { Shape } from "../routes.ts";
import { acceptsAnything, prefers } from "./accept.ts";
import { errorAnswer, type HttpAnswer, jsonAnswer, problemAnswer } from "./answers.ts";
import { CONTEXT_HEADER, type KeyRequest, type RequestHead } from "./key_requests.ts";
import { isPretty } from "./pretty.ts";
import { isRaw } from "./raw.ts";
import { shownVersion } from "./shown_version.ts";

export interface SealedContext {
  readonly token: string;
  /** The ETag's text. Unlike the token, it does not depend on which replica answered fastest. */
  readonly tag: string;
}

export interface AnswerOptions {
  readonly config: ClusterConfig;
  readonly tokens: { seal(key: string, context: CausalContext, fastest?: NodeId): SealedContext };
  readonly decoded: (base64: string) => Uint8Array<ArrayBuffer>;
}

/**
 * The headers of every stored value. Anybody may have stored it, so a browser must neither guess
 * its type nor run it with the node's origin. The headers are few and short, because Deno 2.9.6
 * writes a response of up to 512 bytes in one system call and a longer one in two, which costs 8 µs
 * more.
 */
const VALUE_HEADERS = {
  "x-content-type-options": "nosniff",
  "content-security-policy": "sandbox",
  "vary": "accept",
};

const SIBLINGS_HEADER = "x-dynamo-siblings";

const RAW_NOTE = "This is an envelope. Add ?raw to the URL to get the stored value itself.";

/** Where a call came from: a request, whose headers choose the answer's form, or a batch's line. */
export type CallSource = RequestHead | "line";

export function keyAnswer(
  request: CallSource,
  { method, key, rangeLost }: KeyRequest,
  reply: ClientReply,
  options: AnswerOptions,
): HttpAnswer {
  if (reply.status === "written") return answerWritten(request, reply, rangeLost, options);
  const { config: { mode }, tokens } = options;
  const answer = reply.status === "read" ? answerRead(request, reply, options) : errorAnswer(
    reply.error,
    reply.error.context ? tokens.seal(key, reply.error.context).token : null,
  );
  // Set and counter writers must detect `lww`. The default mode is omitted to keep headers short.
  if (mode === "dvv" || method !== "get") return answer;
  return { ...answer, headers: { ...answer.headers, "x-dynamo-mode": mode } };
}

function answerWritten(
  request: CallSource,
  reply: WriteReply,
  rangeLost: KeyRequest["rangeLost"],
  { tokens }: AnswerOptions,
): HttpAnswer {
  const { key, coordinator, acks, hints, replicas, found, siblings } = reply;
  const context = tokens.seal(key, reply.context).token;
  const body: Shape<"Written"> = {
    key,
    context,
    coordinator,
    acks,
    hints,
    ...request !== "line" && wantsJson(request) && { replicas, seen: seenIn(reply.context) },
    ...found !== undefined && { found },
    ...siblings !== undefined && { siblings },
    ...rangeLost && { rangeLost },
  };
  const headers: Record<string, string> = { [CONTEXT_HEADER]: context };
  if (siblings !== undefined) headers[SIBLINGS_HEADER] = `${siblings}`;
  return jsonAnswer(body, headers);
}

function answerRead(request: CallSource, reply: ReadReply, options: AnswerOptions): HttpAnswer {
  const { config, tokens, decoded } = options;
  const { key, siblings, coordinator, replicas } = reply;
  const fastest = config.coordinator === "fastest" ? reply.answerers[0] : undefined;
  const sealed = reply.context && tokens.seal(key, reply.context, fastest);
  const [first] = siblings;
  if (first === undefined || sealed === null) {
    return problemAnswer(
      "absent",
      sealed === null
        ? `'${key}' has never had a value`
        : `'${key}' was deleted; send the context with the next write`,
      {
        key,
        context: sealed?.token ?? null,
        coordinator,
        replicas,
        ...(reply.context === null ? {} : { seen: seenIn(reply.context) }),
      },
      sealed === null ? {} : { [CONTEXT_HEADER]: sealed.token },
    );
  }
  const many = siblings.length > 1;
  const envelope = (): Omit<Shape<"Read">, "replicas"> => ({
    key,
    context: sealed.token,
    siblings: siblings.map((each) => shownVersion(each, decoded)),
    coordinator,
  });
  if (request === "line") return jsonAnswer(envelope(), {}, many ? 300 : 200);
  const json = wantsJson(request);
  const headers: Record<string, string> = {
    ...VALUE_HEADERS,
    [CONTEXT_HEADER]: sealed.token,
    [SIBLINGS_HEADER]: `${siblings.length}`,
    // A JSON answer also has details of this particular read, so its ETag can only be weak.
    etag: json || many ? `W/"${sealed.tag}-json"` : `"${sealed.tag}"`,
  };
  // If-None-Match applies only to a 2xx answer, not to siblings (RFC 9110, section 13.2.1).
  if (!many && matchesEtag(request.headers.get("if-none-match"), headers["etag"] as string)) {
    return { status: 304, content: null, headers };
  }
  if (!json && !many) {
    return {
      status: 200,
      content: { type: first.contentType, body: decoded(first.value ?? "") },
      headers,
    };
  }
  const body: Shape<"Read"> = { ...envelope(), replicas };
  if (many) return jsonAnswer(body, headers, 300);
  const mayExpectValue = acceptsAnything(request.headers.get("accept"));
  return jsonAnswer(mayExpectValue ? { note: RAW_NOTE, ...body } : body, headers);
}

/** Returns the versions that a context covers in readable form, since its token is opaque. */
function seenIn({ clock, dots }: CausalContext) {
  return { clock, ...(dots === undefined ? {} : { dots }) };
}

/**
 * True if the client gets a JSON envelope: it prefers JSON explicitly, or passes `?pretty`. A
 * client that merely accepts any type, or passes `?raw`, gets the value itself.
 */
function wantsJson({ headers, url }: RequestHead): boolean {
  return prefers(headers.get("accept"), "application/json") ? !isRaw(url) : isPretty(url);
}

/** True if If-None-Match matches the ETag, by weak comparison (RFC 9110, section 13.1.2). */
function matchesEtag(ifNoneMatch: string | null, etag: string): boolean {
  if (ifNoneMatch === null) return false;
  const opaque = etag.replace(/^W\//, "");
  return ifNoneMatch.split(",").some((given) => {
    const wanted = given.trim();
    return wanted === "*" || wanted.replace(/^W\//, "") === opaque;
  });
}
