/**
 * The messages between nodes: JSON-RPC 2.0 (https://www.jsonrpc.org/specification) over `POST
 * /rpc`, with support for batches.
 *
 * Requests and replies have an *envelope*: the protocol version, the cluster, the sender and the
 * sender's incarnation. With it, a node detects that another cluster is using a peer's port, or
 * that a peer has another version. A stream sends the envelope once in each direction, in the
 * headers of its request and response. A single call has it in its params, and a single reply in
 * its result or in its error's data. A few methods, such as `ping` and `identify`, can be called
 * without it.
 *
 * In a stream, large values travel as attachments next to the JSON (`attachments.ts`).
 */
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { Version } from "../../lib/dynamo/versions/versions.ts";
import { whyTooOld } from "../../lib/health/releases.ts";
import { isLargeValue } from "../codec/decoded_values.ts";
import { type Message, plainMessage, withoutLargeValues } from "./attachments.ts";
import type { PutRequest } from "./peer_caller.ts";
import * as g from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";

/**
 * The version of the protocol between nodes. Nodes with different versions refuse each other, so
 * changing it rules out a rolling upgrade. A new method or optional field needs no new version.
 */
export const PROTOCOL_VERSION = 8;
export const RPC_PATH = "/rpc";
/** The content type of an RPC stream: one JSON-RPC message per line (https://jsonlines.org). */
export const JSON_LINES = "application/jsonl";
/** The HTTP header that carries the envelope of an RPC stream, as JSON. */
export const ENVELOPE_HEADER = "dynamo-envelope";

/**
 * The most calls in a JSON-RPC batch that a server accepts. Nodes themselves send each call as a
 * line of its own.
 */
export const BATCH_CALLS_LIMIT = 1_024;
/** The limit on one message. It fits the JSON of a record with the most siblings allowed. */
export const RPC_BYTES_MAX = 80 * 1_048_576;

/**
 * The reserved JSON-RPC id of the error that a stopping node sends on each peer's stream. The peer
 * then sends no more calls on that stream, but still gets all answers. So no call is in flight when
 * the connection closes. Unlike HTTP/2's GOAWAY, this signal passes through proxies.
 */
export const STOPPING_ID = 0;

export const RpcCode = {
  parse: -32700,
  invalidRequest: -32600,
  unknownMethod: -32601,
  invalidParams: -32602,
  internal: -32603,
  /** The node is overloaded or stopping, and has not processed the call. */
  overloaded: -32000,
  otherVersion: -32001,
  otherCluster: -32002,
  /** The call was addressed to a different node than the one that received it. */
  otherNode: -32003,
  /** The protocol core refused the call. `data.error` has the reason. */
  refused: -32010,
} as const;

export interface Envelope {
  readonly protocol: number;
  readonly cluster: string;
  readonly sender: NodeId;
  readonly incarnation: number;
  /** The id of the node that the caller means to reach. Only a stream's request has it. */
  readonly to?: NodeId;
}

/** What a node adds to a stream's envelope about itself. */
export interface Introduction {
  /** The sender's release. Release 0.7.0 names none. */
  readonly release?: string;
  /** The ids that identify the founding of the sender's cluster. See `clusterIdsOf`. */
  readonly clusterIds: readonly string[];
  /** The URL at which the sender can be reached. */
  readonly url: string;
  /** The sender's values of the cluster settings that can be tuned. */
  readonly settings: Readonly<Record<string, unknown>>;
  /** The sender's keys for verifying context tokens, including those of earlier secrets. */
  readonly sealKeys: readonly string[];
  /** Which clients the sender serves at `/kv`, as a `KvAccess`. See `host/kv_gate.ts`. */
  readonly kvAccess: string;
  /** The zone rule of the sender's ring, if it has one. Release 0.7.0 refuses a peer without it. */
  readonly zoneRule?: string | undefined;
  /** In a restored cluster, release 0.7.0 refuses a peer that does not send this. */
  readonly hasTimelines?: true;
}

const ENVELOPE = g.object<Envelope>({
  protocol: g.COUNT,
  cluster: g.TEXT,
  sender: ID,
  incarnation: g.leaf("a whole number", Number.isSafeInteger),
  to: g.optional(g.TEXT),
});

const INTRODUCTION = g.object<Introduction>({
  release: g.optional(g.TEXT),
  clusterIds: g.list(g.TEXT),
  url: g.TEXT,
  settings: g.ANY_OBJECT,
  sealKeys: g.list(g.TEXT),
  kvAccess: g.TEXT,
  zoneRule: g.optional(g.TEXT),
  hasTimelines: g.FLAG,
});

/** A stream's envelope, whose introduction has not been checked yet. */
export type Greeting = Envelope & { readonly [Name in keyof Introduction]?: unknown };

/**
 * Returns the reason to refuse a peer that is too old, or whose introduction is malformed; null if
 * the greeting has a valid {@link Introduction}.
 */
export function refuseIntroduction(greeting: Greeting): string | null {
  // A peer that names no release counts as 0.7.0 if it sends `hasTimelines`. Releases 0.5.0 and
  // 0.6.0 do that too, and are noticed only when one of their replies lacks a field.
  const { sender, hasTimelines, release = hasTimelines === true ? "0.7.0" : null } = greeting;
  const invalid = g.validate(INTRODUCTION, greeting, "envelope");
  return whyTooOld(`'${sender}'`, release) ?? (invalid && `the envelope's ${invalid}`);
}

/** Introduces this node when a stream opens, and decides whether to accept the other node. */
export interface Handshake {
  introduction(): Partial<Introduction>;
  /** Checks a node that is opening a stream to this one. Returns why it is refused, or null. */
  onCaller(greeting: Greeting): string | null;
  /** Checks a node that has accepted this node's stream. Returns why not to use it, or null. */
  onCallee(greeting: Greeting): string | null;
}

/** A handshake that adds nothing to the envelope, and accepts every node. */
export const NO_HANDSHAKE: Handshake = {
  introduction: () => ({}),
  onCaller: () => null,
  onCallee: () => null,
};

export interface RpcError {
  readonly code: number;
  readonly message: string;
  readonly data?: unknown;
}

export function envelopeOf(initialConfig: InitialClusterConfig, boot: Boot): Envelope {
  const { config: { cluster } } = initialConfig;
  return {
    protocol: PROTOCOL_VERSION,
    cluster,
    sender: boot.self,
    incarnation: boot.incarnation,
  };
}

/**
 * Returns the error for an envelope that is malformed, or of another version or cluster; else null.
 */
export function refuseEnvelope(given: unknown, cluster: string): RpcError | null {
  if (!g.isObject(given)) {
    return { code: RpcCode.invalidParams, message: "params need an envelope: it is missing" };
  }
  if (given["protocol"] !== PROTOCOL_VERSION) {
    const version = g.quoted(given["protocol"]);
    return {
      code: RpcCode.otherVersion,
      message: `the protocol version must be ${PROTOCOL_VERSION}: it is ${version}`,
    };
  }
  if (given["cluster"] !== cluster) {
    return {
      code: RpcCode.otherCluster,
      message: `the cluster must be '${cluster}': it is ${g.quoted(given["cluster"])}`,
    };
  }
  const invalid = g.validate(ENVELOPE, given, "envelope");
  if (invalid === null) return null;
  return { code: RpcCode.invalidParams, message: `the envelope's ${invalid}` };
}

/** Parses the envelope in a stream's header. Returns null if the header is missing or not JSON. */
export function parseEnvelope(header: string | null | undefined): unknown {
  try {
    return JSON.parse(header ?? "null");
  } catch {
    return null;
  }
}

/** Serialises a node's RPC messages. It writes all fields, so a new field needs no change here. */
export class RpcWriter {
  /** The text `"envelope":{…}` to insert into each message. It is empty for a stream. */
  private readonly envelope: string;

  /** `envelope` is added to every message. Pass null for a stream, whose header carries it. */
  constructor(envelope: Envelope | null) {
    this.envelope = envelope === null ? "" : `"envelope":${JSON.stringify(envelope)}`;
  }

  request(id: number, request: PeerRequest): Message {
    const { text, values } = this.params(request);
    const params = this.enveloped(text);
    return {
      text: `{"jsonrpc":"2.0","id":${id},"method":"${request.method}","params":${params}}`,
      values,
      encoded: values.length === 0 ? undefined : (request as PutRequest).encoded,
    };
  }

  /** Serialises the core's reply to a call. An error of the core becomes a JSON-RPC error. */
  reply(id: string, reply: PeerReply): Message {
    if (reply.status !== "error") return this.result(id, reply);
    const { status: _, ...data } = reply;
    const code = reply.error.code === "unknown-method" ? RpcCode.unknownMethod : RpcCode.refused;
    return this.error(id, { code, message: reply.error.message, data });
  }

  /** Serialises a successful JSON-RPC result, and adds the envelope if one is needed. */
  result(id: string, result: object): Message {
    const { text, values } = this.json(result, bringsLargeValue(result as PeerReply));
    return { text: `{"jsonrpc":"2.0","id":${id},"result":${this.enveloped(text)}}`, values };
  }

  error(id: string, { code, message, data = {} }: RpcError): Message {
    const messageJson = JSON.stringify(message);
    const dataJson = this.enveloped(JSON.stringify(data));
    const error = `{"code":${code},"message":${messageJson},"data":${dataJson}}`;
    return plainMessage(`{"jsonrpc":"2.0","id":${id},"error":${error}}`);
  }

  private params(request: PeerRequest): Message {
    if (request.method !== "replica.put") {
      return this.json({ ...request, method: undefined }, isForwardedPut(request));
    }
    // Reuse the siblings' cached JSON if there is any, as the disk and other peers get it too.
    const { siblings, encoded }: PutRequest = request;
    const { text, values } = encoded?.hasLargeValue === false
      ? plainMessage(encoded.json)
      : this.json(siblings, siblings.some(hasLargeValue));
    const rest = JSON.stringify({
      ...request,
      method: undefined,
      siblings: undefined,
      encoded: undefined,
    });
    return { text: `${rest.slice(0, -1)},"siblings":${text}}`, values };
  }

  /** Inserts the envelope as the first member of an object's JSON text. */
  private enveloped(object: string): string {
    if (this.envelope === "") return object;
    return `{${this.envelope}${object === "{}" ? "" : ","}${object.slice(1)}`;
  }

  /**
   * Serialises a value. Large values become attachments, but only in a stream, not a single call.
   */
  private json(given: unknown, hasLarge: boolean): Message {
    if (!hasLarge || this.envelope !== "") return plainMessage(JSON.stringify(given));
    const values: string[] = [];
    return { text: withoutLargeValues(given, values), values };
  }
}

function hasLargeValue({ value }: Version): boolean {
  return isLargeValue(value);
}

function isForwardedPut(request: PeerRequest): boolean {
  return request.method === "forward" && request.request.method === "put" &&
    isLargeValue(request.request.value);
}

function bringsLargeValue(reply: PeerReply): boolean {
  const inner = reply.status === "forwarded" ? reply.reply : reply;
  return (inner.status === "record" || inner.status === "read") &&
    inner.siblings.some(hasLargeValue);
}
