/** The guards for a client's request and its reply, which nodes exchange when they forward it. */
import type { Span } from "../../lib/dynamo/ring/span.ts";
import type {
  ClientReply,
  ClientRequest,
  ErrorReply,
  ReplicaTrace,
  RequestOptions,
} from "../../lib/dynamo/types/client_messages.ts";
import { TIMEOUT_MS_MAX } from "../../lib/dynamo/types/config.ts";
import type { DynamoError, ErrorCode } from "../../lib/dynamo/types/errors.ts";
import * as g from "../codec/guards.ts";
import { BASE64, CONTENT_TYPE, CONTEXT, DOT, ID, KEY, SIBLINGS } from "../codec/record_guards.ts";
import { POSITION, REGISTER } from "./membership_guards.ts";

/** A loose guard for a numeric request option. The core checks each option's exact range. */
const OPTION = g.optional(g.integer(0, TIMEOUT_MS_MAX));
const OPTIONS: g.Fields<RequestOptions> = {
  r: OPTION,
  w: OPTION,
  pr: OPTION,
  pw: OPTION,
  sloppy: g.optional(g.BOOLEAN),
  timeoutMs: OPTION,
  traced: g.optional(g.BOOLEAN),
};
const WRITE = { key: KEY, ...OPTIONS, context: g.nullable(CONTEXT), fastest: g.optional(ID) };

export const CLIENT_REQUEST: g.Guard<ClientRequest> = g.variants<ClientRequest, "method">(
  "method",
  {
    get: g.object({ key: KEY, ...OPTIONS }),
    put: g.object({ ...WRITE, value: BASE64, contentType: CONTENT_TYPE }),
    delete: g.object(WRITE),
  },
);

const ERROR = g.object<DynamoError>({
  code: g.openName<ErrorCode>(),
  message: g.TEXT,
  definite: g.BOOLEAN,
  needed: g.optional(g.NUMBER),
  got: g.optional(g.NUMBER),
  unreachable: g.optional(g.list(ID)),
  context: g.optional(CONTEXT),
  range: g.optional(g.object<Span>({ start: POSITION, end: g.nullable(POSITION) })),
  ringVersion: g.optional(g.TEXT),
  registers: g.optional(g.list(REGISTER)),
});

/** Guards the `data` of a JSON-RPC error from the core, with which any call can be answered. */
export const ERROR_DATA: g.Guard<Omit<ErrorReply, "status">> = g.object({ error: ERROR });

const TRACE = g.object<ReplicaTrace>({
  node: ID,
  primary: g.BOOLEAN,
  outcome: g.oneOf("answered", "failed", "pending"),
  sentUs: g.NUMBER,
  answeredUs: g.optional(g.NUMBER),
  dots: g.optional(g.list(DOT)),
  reason: g.optional(g.TEXT),
});
const OUTCOME = { key: KEY, coordinator: ID, replicas: g.list(TRACE) };

export const CLIENT_REPLY: g.Guard<ClientReply> = g.variants<ClientReply, "status">("status", {
  read: g.object({
    ...OUTCOME,
    siblings: SIBLINGS,
    context: g.nullable(CONTEXT),
    answerers: g.refined(g.list(ID), "not be empty", (ids) => ids.length > 0),
  }),
  written: g.object({
    ...OUTCOME,
    context: CONTEXT,
    acks: g.list(ID),
    hints: g.list(g.object({ holder: ID, for: ID })),
    found: g.optional(g.BOOLEAN),
    siblings: g.optional(g.COUNT),
  }),
  error: ERROR_DATA,
});
