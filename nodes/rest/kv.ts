/** The routes of `/kv/{key}`: get, put and delete over HTTP. */
import type {
  ClientReply,
  ClientRequest,
  ErrorReply,
  PutRequest,
  ReadReply,
} from "../../lib/dynamo/types/client_messages.ts";
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { type HttpAnswer, problemAnswer, responseOf } from "../../lib/node_api/http/answers.ts";
import type { LineCall } from "../../lib/node_api/http/batch_lines.ts";
import {
  type AnswerOptions,
  type CallSource,
  keyAnswer,
} from "../../lib/node_api/http/key_answers.ts";
import {
  CONTEXT_HEADER,
  keyQueries,
  type KeyRequest,
  readKeyRequest,
  REFUSED_HEADERS,
  tooLarge,
} from "../../lib/node_api/http/key_requests.ts";
import { putAfter } from "../../lib/node_api/http/replace.ts";
import { decodedValue, encodedValue } from "../codec/decoded_values.ts";
import type { NodeService } from "../host/node_service.ts";
import { readBody, type UnreadBody } from "../http/request_body.ts";
import type { DocumentedAnswer, Handler, RouteTable } from "./api_route.ts";
import { PutBudget } from "./put_budget.ts";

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
const WRITTEN = {
  schema: "Written",
  headers: {
    ...CONTEXT_OUT,
    "X-Dynamo-Siblings": "The number of values that the write has left, if there are several",
  },
} as const;

/** The error answers that gets, puts and deletes have in common, for the OpenAPI document. */
const FAILURES: Readonly<Record<number, DocumentedAnswer>> = {
  400: "Malformed or out of range; `detail` names the field, its value and what is allowed",
  421: "The key's owners changed during the request: try again",
  503:
    "Too few replicas answered, or the node is overloaded, is stopping, or is turned away by too " +
    "many members for a write; see `definite`. Recovering replicas do not count for reads: " +
    "`detail` names them and the nodes that they wait for. A get that finds nothing in a range " +
    "that is lost or in doubt is the problem `range-lost`: the key may be on a missing disk. So " +
    "is every delete without a context there",
};

export function kvRoutes({ config }: NodeService, kv: KvHandlers): RouteTable {
  const tooManySiblings = `The key would have more than ${config.siblingsMax} siblings, or more ` +
    `than ${config.siblingBytesMax} bytes in them. Nothing was stored. Read the key, merge its ` +
    "values, and put the result with the context of that read";
  const options = keyQueries(config);
  const handler = (method: "get" | "put" | "delete"): Handler => (request, target) => {
    const asked = readKeyRequest(method, request, target, options);
    return "status" in asked ? responseOf(asked) : kv.single(request, asked).then(responseOf);
  };
  return {
    "GET /kv/{key}": {
      access: "clients",
      summary: "Read a value",
      description:
        "HEAD answers the same without the body. `If-None-Match` takes an earlier ETag; " +
        `${namesOf(REFUSED_HEADERS.get)} is refused, and Range is ignored. With ` +
        "`Accept: application/json` the answer is a JSON envelope that says what each replica answered " +
        "and when. `?raw` gives a single value itself, whatever is accepted.",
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
      handle: handler("get"),
    },
    "PUT /kv/{key}": {
      access: "clients",
      summary: "Store a value",
      description:
        `Stores the body, at most ${VALUE_BYTES_MAX} bytes, and its Content-Type. With the ` +
        "context of a read it replaces what was read; without a context it becomes a sibling. " +
        "With `?replace` the node reads the key itself, and puts with that context, both within " +
        "one timeout. That is no conditional put: two at once may leave siblings. " +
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
      handle: handler("put"),
    },
    "DELETE /kv/{key}": {
      access: "clients",
      summary: "Delete a value",
      description:
        "Deletes what the context covers, or without a context what it reads from R owners. " +
        "With sloppy quorums, a partition can hide a value from that read, and the value is back " +
        "once it heals. Send a context, or put and delete with strict quorums and R + W > N. " +
        `Refused, because a node does not implement them: ${namesOf(REFUSED_HEADERS.delete)}.`,
      query: options.delete,
      headers: CONTEXT_IN,
      answers: {
        ...FAILURES,
        200: { description: "A tombstone is stored on W nodes", ...WRITTEN },
        409: tooManySiblings,
      },
      handle: handler("delete"),
    },
  };
}

function namesOf(headers: Readonly<Record<string, string>>): string {
  return Object.keys(headers).join(", ");
}

/** Returns the error answer for a request whose body could not be read. */
export function unreadAnswer(body: UnreadBody, ifTooLarge: HttpAnswer): HttpAnswer {
  if (body.kind === "too-large") return ifTooLarge;
  return problemAnswer(body.kind === "broken" ? "invalid" : body.kind, body.detail);
}

type Opened = Pick<PutRequest, "context" | "fastest">;

/** Carries out gets, puts and deletes, alone or from a batch. Throws if a context is invalid. */
export class KvHandlers {
  private readonly budget = new PutBudget();
  private readonly answerOptions: AnswerOptions;

  constructor(private readonly service: NodeService) {
    this.answerOptions = { config: service.config, tokens: service.tokens, decoded: decodedValue };
  }

  single(request: Request, asked: KeyRequest): Promise<HttpAnswer> {
    return asked.method === "put"
      ? this.upload(request, asked)
      : this[asked.method](request, asked);
  }

  line(call: LineCall): Promise<HttpAnswer> {
    if (call.method !== "put") return this[call.method]("line", call);
    return this.put("line", call, this.open(call), call.value);
  }

  private get(source: CallSource, asked: KeyRequest): Promise<HttpAnswer> {
    return this.answer(source, asked, { ...asked.options, method: "get", key: asked.key });
  }

  private async upload(request: Request, asked: KeyRequest): Promise<HttpAnswer> {
    const opened = this.open(asked);
    const body = await readBody(request, VALUE_BYTES_MAX);
    if (body.kind === "read") return await this.put(request, asked, opened, body.bytes);
    // Count this refusal as offered load here, as it never reaches the service, which counts the
    // rest.
    if (body.kind === "overloaded") this.service.meter.load.offered++;
    return unreadAnswer(body, tooLarge(request.headers.get("content-length") ?? "more"));
  }

  private async put(
    source: CallSource,
    asked: KeyRequest,
    opened: Opened,
    bytes: Uint8Array,
  ): Promise<HttpAnswer> {
    const { config, meter } = this.service;
    const { length } = bytes;
    const taken = this.budget.take(length, asked.options.timeoutMs ?? config.timeoutMs);
    const timeoutMs = typeof taken === "number" ? taken : await taken;
    if (typeof timeoutMs === "string") {
      meter.load.offered++;
      return problemAnswer("overloaded", timeoutMs);
    }
    const request: PutRequest = {
      ...asked.options,
      timeoutMs,
      method: "put",
      key: asked.key,
      value: encodedValue(bytes),
      contentType: asked.contentType,
      ...opened,
    };
    const answer = asked.replace
      ? await this.replace(source, asked, request, timeoutMs)
      : await this.write(source, asked, request);
    this.budget.release(length);
    return answer;
  }

  private async replace(
    source: CallSource,
    asked: KeyRequest,
    request: PutRequest,
    timeoutMs: number,
  ): Promise<HttpAnswer> {
    const { config, gate } = this.service;
    const startedAtMs = performance.now();
    const get = { ...asked.options, timeoutMs, method: "get", key: asked.key } as const;
    const read = await this.ask(get) as ReadReply | ErrorReply;
    // The read may be the first call to reach a member that requires a token.
    if (gate.whyClosed !== null) return problemAnswer("not-ready", gate.whyClosed);
    const put = putAfter(asked, read, performance.now() - startedAtMs, timeoutMs);
    if ("status" in put) return put;
    const { context = null, answerers: [fastest] = [] } = read.status === "read" ? read : {};
    return await this.write(source, put, {
      ...request,
      ...put.options,
      context,
      ...config.coordinator === "fastest" && fastest !== undefined && { fastest },
    });
  }

  private async delete(source: CallSource, asked: KeyRequest): Promise<HttpAnswer> {
    const { key, options } = asked;
    return await this.write(source, asked, {
      ...options,
      method: "delete",
      key,
      ...this.open(asked),
    });
  }

  private write(
    source: CallSource,
    asked: KeyRequest,
    request: ClientRequest,
  ): Promise<HttpAnswer> {
    const notReady = this.service.readiness.whyRefused("writes", request);
    if (notReady !== null) return Promise.resolve(problemAnswer("not-ready", notReady));
    return this.answer(source, asked, request);
  }

  private answer(
    source: CallSource,
    asked: KeyRequest,
    request: ClientRequest,
  ): Promise<HttpAnswer> {
    return this.ask(request).then((reply) => keyAnswer(source, asked, reply, this.answerOptions));
  }

  private open({ key, token }: KeyRequest): Opened {
    return token === null ? { context: null } : this.service.tokens.open(key, token);
  }

  private ask(request: ClientRequest): Promise<ClientReply> {
    return new Promise((resolve) => this.service.client(request, resolve));
  }
}
