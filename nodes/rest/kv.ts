/**
 * `/kv/{key}`: get, put and delete over HTTP.
 *
 * Headers carry what belongs to a value: a client sends `X-Dynamo-Context` back with its next write, and
 * `X-Dynamo-Siblings` is the number of concurrent values. A single value is answered byte for byte as it
 * was put. Several are answered as 300 Multiple Choices in JSON, and the client reconciles them (SOSP
 * 2007, section 4.4).
 */
import type {
  ClientReply,
  ClientRequest,
  ReadReply,
  RequestOptions,
  WriteReply,
} from "../../lib/dynamo/types/client_messages.ts";
import {
  type ClusterConfig,
  TIMEOUT_MS_MAX,
  TIMEOUT_MS_MIN,
  VALUE_BYTES_MAX,
} from "../../lib/dynamo/types/config.ts";
import type { CausalContext } from "../../lib/dynamo/versions/versions.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import type { NodeService } from "../host/node_service.ts";
import { prefers } from "../http/accept.ts";
import { isPretty } from "../http/pretty.ts";
import { problem, problemOf } from "../http/problems.ts";
import { readBody, type UnreadBody } from "../http/request_body.ts";
import { isContentType } from "../codec/validation.ts";
import { decodedValue, encodedValue } from "../codec/decoded_values.ts";
import type { Answer, RouteTable } from "./api_route.ts";
import type { ContextTokens, OpenedContext } from "../codec/context_token.ts";
import { PutBudget } from "./put_budget.ts";
import {
  keyIn,
  readQuery,
  type Target,
  TargetError,
  trueOrFalse,
  wholeNumber,
} from "./request_target.ts";
import { shownVersion } from "./shown_version.ts";

export const KV_PREFIX = "/kv/";
const CONTEXT_HEADER = "x-dynamo-context";
const SIBLINGS_HEADER = "x-dynamo-siblings";
const JSON_TYPE = "application/json";
const CONTENT_TYPE_DEFAULT = "application/octet-stream";

/**
 * Anybody may have stored a value, so a browser must neither guess its type nor run it with the node's
 * origin. The headers are few and short, because Deno writes a response of up to 512 bytes in one system
 * call and a longer one in two, which costs 8 µs more (measured on 2.9.6).
 */
const VALUE_HEADERS = {
  "x-content-type-options": "nosniff",
  "content-security-policy": "sandbox",
  "cache-control": "no-cache",
  "vary": "accept",
};

const CONDITION_ADVICE = "send the X-Dynamo-Context of a read, and the write replaces only that";

/**
 * Headers of RFC 9110 that would change what a request does or stores, and that nodes do not implement.
 * They are refused, because ignoring one does something else than was asked. (Range and dates may be
 * ignored: sections 14.2 and 13.1.3.)
 */
const REFUSED_HEADERS = {
  get: { "If-Match": "If-None-Match is supported" },
  put: {
    "If-Match": CONDITION_ADVICE,
    "If-None-Match": CONDITION_ADVICE,
    "Content-Range": "send the whole value",
    "Content-Language": "keep it in the value or in the key",
  },
  delete: { "If-Match": CONDITION_ADVICE, "If-None-Match": CONDITION_ADVICE },
};

type Submit = (request: ClientRequest, answer: (reply: ClientReply) => void) => void;

const CONTEXT_OUT = { "X-Dynamo-Context": "Send it back with the next write of the key" };
const ABSENT_OUT = { ...CONTEXT_OUT, "X-Dynamo-Mode": "The cluster's mode, unless it is dvv" };
const READ_OUT = {
  ...ABSENT_OUT,
  "X-Dynamo-Siblings": "The number of concurrent values",
  "ETag": "For If-None-Match",
};
const CONTEXT_IN = {
  [CONTEXT_HEADER]:
    "From the last read or write of the key. A write without it is concurrent with all others",
};
const WRITTEN = { schema: "Written", headers: CONTEXT_OUT } as const;

/** The errors of every request for a key. */
const FAILURES: Readonly<Record<number, Answer>> = {
  400: "Malformed or out of range; `detail` names the field, its value and what is allowed",
  421: "The key's owners changed during the request: try again",
  503:
    "Too few replicas answered, or the node is overloaded or stopping; see `definite`. Recovering " +
    "replicas do not count for reads: `detail` names them and the nodes that they wait for. A get " +
    "that finds nothing in a lost range is the problem `range-lost`: the key may be on a missing disk",
};

export function kvRoutes(service: NodeService): RouteTable {
  const { config, tokens } = service;
  const tooManySiblings = `The key would have more than ${config.siblingsMax} siblings, or more ` +
    `than ${config.siblingBytesMax} bytes in them. Nothing was stored. Read the key, merge its ` +
    "values, and put the result with the context of that read";
  const kv = new KvHandlers(
    config,
    tokens,
    service.meter,
    (request, answer) => service.client(request, answer),
  );
  const options = optionsFor(config);
  return {
    "GET /kv/{key}": {
      access: "clients",
      summary: "Read a value",
      description:
        "HEAD answers the same without the body. `If-None-Match` takes an earlier ETag; " +
        `${namesOf(REFUSED_HEADERS.get)} is refused, and Range is ignored. With ` +
        "`Accept: application/json` the answer is always JSON, and says what each replica answered " +
        "and when.",
      query: options.get,
      headers: { "if-none-match": "The ETag of an earlier read" },
      answers: {
        ...FAILURES,
        200: {
          description: "The value as it was put",
          headers: READ_OUT,
          type: "*/*",
          schema: "Value",
        },
        300: {
          description: "Several siblings: write one value with this context to reconcile them",
          headers: READ_OUT,
          schema: "Read",
        },
        304: "The value still has that ETag. Siblings are always answered with 300",
        404: {
          description: "The key has no value. If it was deleted, the answer has a context",
          headers: ABSENT_OUT,
          type: "application/problem+json",
          schema: "Problem",
        },
      },
      handle: (request, target) =>
        kv.get(request, keyOf(target), readQuery(target.query, options.get)),
    },
    "PUT /kv/{key}": {
      access: "clients",
      summary: "Store a value",
      description:
        `Stores the body, at most ${VALUE_BYTES_MAX} bytes, and its Content-Type. With the ` +
        "context of a read it replaces what was read; without a context it becomes a sibling. " +
        "The status is 200 for a new key too: a write does not look whether there is a value. " +
        `Refused, because a node does not implement them: ${namesOf(REFUSED_HEADERS.put)}, ` +
        "Content-Encoding. A node stores only as many bytes at once as it can within the timeout, and " +
        "refuses further large values with 503.",
      query: options.put,
      headers: CONTEXT_IN,
      body: { type: "*/*", schema: "Value", required: true },
      answers: {
        ...FAILURES,
        200: { description: "The value is stored on W nodes", ...WRITTEN },
        409: tooManySiblings,
        413: "The value is too large",
        415: "The value has a Content-Encoding, which the node would not keep",
        507: "The key is new, and its owner has reached its limit of keys. Nothing was stored",
      },
      handle: (request, target) =>
        kv.put(request, keyOf(target), readQuery(target.query, options.put)),
    },
    "DELETE /kv/{key}": {
      access: "clients",
      summary: "Delete a value",
      description:
        "Deletes what the context covers, or without a context what the coordinator reads with R. " +
        `Refused, because a node does not implement them: ${namesOf(REFUSED_HEADERS.delete)}.`,
      query: options.delete,
      headers: CONTEXT_IN,
      answers: {
        ...FAILURES,
        200: { description: "A tombstone is stored on W nodes", ...WRITTEN },
        409: tooManySiblings,
      },
      handle: (request, target) =>
        kv.delete(request, keyOf(target), readQuery(target.query, options.delete)),
    },
  };
}

function namesOf(headers: Readonly<Record<string, string>>): string {
  return Object.keys(headers).join(", ");
}

/** Throws {@link TargetError} if the request has one of the headers. */
function refuseHeaders(
  { method, headers }: Request,
  refused: Readonly<Record<string, string>>,
): void {
  for (const name in refused) {
    if (headers.get(name) !== null) {
      throw new TargetError(`${name} is not supported with ${method}: ${refused[name]}`);
    }
  }
}

export function keyOf({ path }: Target): string {
  return keyIn(path, KV_PREFIX);
}

/** The query parameters of each method. */
function optionsFor({ n }: ClusterConfig) {
  const replies = (name: string, least: number, what: string) =>
    wholeNumber(least, n, `${name}: ${what}. Default: the cluster's setting`);
  const ofPrimaries = "how many of them must come from primaries, 0 to N";
  const common = {
    sloppy: trueOrFalse("false: only the key's primaries may serve the request"),
    timeoutMs: wholeNumber(
      TIMEOUT_MS_MIN,
      TIMEOUT_MS_MAX,
      `Give up after this many milliseconds, at most ${TIMEOUT_MS_MAX}`,
    ),
  };
  const read = {
    r: replies("R", 1, "replies to wait for, 1 to N"),
    pr: replies("PR", 0, ofPrimaries),
  };
  const write = {
    w: replies("W", 1, "acknowledgements to wait for, 1 to N"),
    pw: replies("PW", 0, ofPrimaries),
  };
  // Without a context a delete reads first.
  return {
    get: { ...read, ...common },
    put: { ...write, ...common },
    delete: { ...write, ...read, ...common },
  };
}

class KvHandlers {
  private readonly budget = new PutBudget();

  constructor(
    private readonly config: ClusterConfig,
    private readonly tokens: ContextTokens,
    private readonly meter: NodeService["meter"],
    private readonly submit: Submit,
  ) {}

  private ask(request: ClientRequest): Promise<ClientReply> {
    return new Promise((resolve) => this.submit(request, resolve));
  }

  async get(request: Request, key: string, options: RequestOptions): Promise<Response> {
    refuseHeaders(request, REFUSED_HEADERS.get);
    const reply = await this.ask({ ...options, method: "get", key });
    const response = this.answer(request, key, reply);
    // Sets and counters need siblings. The usual mode is left out, to keep the headers short.
    if (this.config.mode !== "dvv") response.headers.set("x-dynamo-mode", this.config.mode);
    return response;
  }

  async put(request: Request, key: string, options: RequestOptions): Promise<Response> {
    refuseHeaders(request, REFUSED_HEADERS.put);
    const encoding = request.headers.get("content-encoding");
    if (encoding !== null && encoding.toLowerCase() !== "identity") {
      return problem(
        "unsupported-media-type",
        `Content-Encoding is not kept with a value: it is '${
          encoding.slice(0, 60)
        }'. Leave it out, ` +
          "and name the compressed format in Content-Type",
        {},
        { "accept-encoding": "identity" },
      );
    }
    const { context, fastest } = this.contextOf(request, key);
    const contentType = request.headers.get("content-type") ?? CONTENT_TYPE_DEFAULT;
    if (!isContentType(contentType)) {
      throw new TargetError("Content-Type must be 1 to 255 printable characters");
    }
    const body = await readBody(request, VALUE_BYTES_MAX);
    // These refusals never reach the service, which counts all other requests.
    if (body.kind === "overloaded") this.meter.load.offered++;
    if (body.kind !== "read") return refuseValue(request, body);
    const { length } = body.bytes;
    const timeoutMs = await this.budget.take(length, options.timeoutMs ?? this.config.timeoutMs);
    if (typeof timeoutMs === "string") {
      this.meter.load.offered++;
      return problem("overloaded", timeoutMs);
    }
    const reply = await this.ask({
      ...options,
      timeoutMs,
      method: "put",
      key,
      value: encodedValue(body.bytes),
      contentType,
      context,
      ...(fastest === undefined ? {} : { fastest }),
    });
    this.budget.release(length);
    return this.answer(request, key, reply);
  }

  async delete(request: Request, key: string, options: RequestOptions): Promise<Response> {
    refuseHeaders(request, REFUSED_HEADERS.delete);
    const { context, fastest } = this.contextOf(request, key);
    const reply = await this.ask({
      ...options,
      method: "delete",
      key,
      context,
      ...(fastest === undefined ? {} : { fastest }),
    });
    return this.answer(request, key, reply);
  }

  private contextOf(
    request: Request,
    key: string,
  ): { context: OpenedContext["context"] | null; fastest?: string } {
    const token = request.headers.get(CONTEXT_HEADER);
    return token === null ? { context: null } : this.tokens.open(key, token);
  }

  private answer(request: Request, key: string, reply: ClientReply): Response {
    switch (reply.status) {
      case "read":
        return this.answerRead(request, reply);
      case "written":
        return this.answerWritten(request, reply);
      case "error": {
        const { error } = reply;
        const token = error.context === undefined
          ? null
          : this.tokens.seal(key, error.context).token;
        return problemOf(error, token);
      }
    }
  }

  private answerWritten(request: Request, reply: WriteReply): Response {
    const { key, coordinator, acks, hints, replicas } = reply;
    const context = this.tokens.seal(key, reply.context).token;
    const body: Shape<"Written"> = wantsJson(request)
      ? { key, context, coordinator, acks, hints, replicas, seen: seenIn(reply.context) }
      : { key, context, coordinator, acks, hints };
    return respond(`${JSON.stringify(body)}\n`, JSON_TYPE, { [CONTEXT_HEADER]: context });
  }

  private answerRead(request: Request, reply: ReadReply): Response {
    const { key, siblings, coordinator, replicas } = reply;
    const fastest = this.config.coordinator === "fastest" ? reply.answerers[0] : undefined;
    const sealed = reply.context && this.tokens.seal(key, reply.context, fastest);
    const json = wantsJson(request);
    const [first] = siblings;
    if (first === undefined || sealed === null) {
      return problem(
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
    const headers: Record<string, string> = {
      ...VALUE_HEADERS,
      [CONTEXT_HEADER]: sealed.token,
      [SIBLINGS_HEADER]: `${siblings.length}`,
      // JSON also describes this read, so answers with equal values are only weakly equal.
      etag: json || many ? `W/"${sealed.tag}-json"` : `"${sealed.tag}"`,
    };
    // A condition applies only to an answer that would be 2xx (RFC 9110, section 13.2.1).
    if (!many && matchesEtag(request.headers.get("if-none-match"), headers["etag"] as string)) {
      return new Response(null, { status: 304, headers });
    }
    if (!json && !many) {
      return respond(decodedValue(first.value ?? ""), first.contentType, headers);
    }
    const body: Shape<"Read"> = {
      key,
      context: sealed.token,
      siblings: siblings.map(shownVersion),
      coordinator,
      replicas,
    };
    return respond(`${JSON.stringify(body)}\n`, JSON_TYPE, headers, many ? 300 : 200);
  }
}

function refuseValue({ headers }: Request, body: UnreadBody): Response {
  if (body.kind !== "too-large") {
    return problem(body.kind === "broken" ? "invalid" : body.kind, body.detail);
  }
  const length = headers.get("content-length") ?? "more";
  return problem("too-large", `value must have at most ${VALUE_BYTES_MAX} bytes: it has ${length}`);
}

/**
 * Deno has a fast way for responses with a content type alone. To set the other headers afterwards saves
 * 3 µs of CPU time for a get and 2 µs for a put (measured on 2.9.6).
 */
function respond(
  body: string | Uint8Array<ArrayBuffer>,
  contentType: string,
  headers: Readonly<Record<string, string>>,
  status = 200,
): Response {
  const response = new Response(body, { status, headers: { "content-type": contentType } });
  for (const name in headers) response.headers.set(name, headers[name] as string);
  return response;
}

/** What a context covers, for people: its token cannot be read. */
function seenIn({ clock, dots }: CausalContext) {
  return { clock, ...(dots === undefined ? {} : { dots }) };
}

/**
 * Only a client that names JSON, or asks for indented JSON, gets it. One that accepts anything gets the
 * value itself.
 */
function wantsJson(request: Request): boolean {
  return prefers(request.headers.get("accept"), "application/json") ||
    isPretty(request.url);
}

/** RFC 9110, section 13.1.2: the comparison is weak. */
function matchesEtag(ifNoneMatch: string | null, etag: string): boolean {
  if (ifNoneMatch === null) return false;
  const opaque = etag.replace(/^W\//, "");
  return ifNoneMatch.split(",").some((given) => {
    const wanted = given.trim();
    return wanted === "*" || wanted.replace(/^W\//, "") === opaque;
  });
}
