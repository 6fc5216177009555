/**
 * The messages between nodes: JSON-RPC 2.0 (https://www.jsonrpc.org/specification) over `POST /rpc`,
 * with support for batches.
 *
 * Every request and reply has an envelope: protocol version, cluster, sender and the sender's
 * incarnation. So a node detects that another cluster uses a peer's port, or that a peer has another
 * version. A stream sends the envelope once in each direction, in the headers of its request and
 * response. A single call has it in its params, and a reply in its result or in the error's data.
 *
 * In a stream, large values travel beside the JSON (`attachments.ts`).
 */
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import type { Version } from "../../lib/dynamo/versions/versions.ts";
import { isLargeValue } from "../codec/decoded_values.ts";
import { type Message, plainMessage, withoutLargeValues } from "./attachments.ts";
import type { PutRequest } from "./peer_caller.ts";
import * as g from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";

/**
 * Nodes with different versions refuse each other's calls, so a cluster could not be upgraded node by
 * node across a change of it. A new method or optional field leaves it as it is.
 */
export const PROTOCOL_VERSION = 8;
export const RPC_PATH = "/rpc";
/** The content type of a stream: one JSON-RPC message in each line (https://jsonlines.org). */
export const JSON_LINES = "application/jsonl";
/** The header with the envelope of a stream, as JSON. */
export const ENVELOPE_HEADER = "dynamo-envelope";

/** A server refuses larger batches; our client sends smaller ones. */
export const BATCH_CALLS_LIMIT = 1_024;
/** Enough for a record with the maximum of siblings, in JSON. */
export const RPC_BYTES_MAX = 80 * 1_048_576;

/**
 * A node that stops sends an error with this id, which no call has, on each peer's stream. The peer then
 * ends its calls on that stream, and still gets all answers. So no call is on its way when the connection
 * closes. Unlike HTTP/2's GOAWAY, this passes through proxies. Earlier releases ignore it.
 */
export const STOPPING_ID = 0;

export const RpcCode = {
  parse: -32700,
  invalidRequest: -32600,
  unknownMethod: -32601,
  invalidParams: -32602,
  internal: -32603,
  /** The node is overloaded; nothing was done. */
  overloaded: -32000,
  otherVersion: -32001,
  otherCluster: -32002,
  /** The call is for another node than the one that received it. */
  otherNode: -32003,
  /** The protocol core refused; `data.error` has the reason. */
  refused: -32010,
} as const;

export interface Envelope {
  readonly protocol: number;
  readonly cluster: string;
  readonly sender: NodeId;
  readonly incarnation: number;
  /** Only in a stream's request: the node that the stream is for. */
  readonly to?: NodeId;
}

/** What a node adds to the envelope of a stream. Each field is optional, as older nodes send none. */
export interface Introduction {
  /** Names the founding of its cluster: see `clusterIdsOf`. */
  readonly clusterIds?: readonly string[];
  /** Where it is reached. */
  readonly url?: string;
  /** Its tunable settings. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** The keys that open context tokens, also those of earlier secrets. */
  readonly sealKeys?: readonly string[];
  /** The rule by which it spreads owners over zones, if its cluster has one. */
  readonly zoneRule?: string | undefined;
  /** Whom it serves at `/kv`: see `host/kv_gate.ts`. */
  readonly kvAccess?: string;
  /** It names its timeline in its calls: see `recovery/timelines.ts`. */
  readonly hasTimelines?: true;
}

const ENVELOPE = g.object<Envelope & Introduction>({
  protocol: g.COUNT,
  cluster: g.TEXT,
  sender: ID,
  incarnation: g.leaf("a whole number", Number.isSafeInteger),
  to: g.optional(g.TEXT),
  clusterIds: g.optional(g.list(g.TEXT)),
  url: g.optional(g.TEXT),
  settings: g.optional(g.ANY_OBJECT),
  sealKeys: g.optional(g.list(g.TEXT)),
  zoneRule: g.optional(g.TEXT),
  kvAccess: g.optional(g.TEXT),
  hasTimelines: g.FLAG,
});

/** Introduces this node when a stream opens, and judges the node at the other end. */
export interface Handshake {
  introduction(): Introduction;
  /** Why the node that opens a stream is refused; null if it is served. */
  onCaller(envelope: Envelope & Introduction): string | null;
  /** Why the node that has accepted a stream is not used; null if it is. */
  onCallee(envelope: Envelope & Introduction): string | null;
}

/** For a node that tells and asks nothing beyond the envelope. */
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

/** The error of an envelope from outside `cluster`, or of a malformed one; null if it is valid. */
export function refuseEnvelope(given: unknown, cluster: string): RpcError | null {
  if (!g.isObject(given)) {
    return { code: RpcCode.invalidParams, message: "params need an envelope: it is missing" };
  }
  if (given["protocol"] !== PROTOCOL_VERSION) {
    return {
      code: RpcCode.otherVersion,
      message: `the protocol version must be ${PROTOCOL_VERSION}: it is ${
        g.quoted(given["protocol"])
      }`,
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

/** The envelope in a stream's header; null if it is missing or not JSON. */
export function parseEnvelope(header: string | null | undefined): unknown {
  try {
    return JSON.parse(header ?? "null");
  } catch {
    return null;
  }
}

/** Composes the messages of one node. It writes all fields of each, so a new one needs nothing here. */
export class RpcWriter {
  /** The envelope as a JSON member; empty in a stream. */
  private readonly envelope: string;

  /** `envelope` is added to every message; null if the stream's header has it. */
  constructor(envelope: Envelope | null) {
    this.envelope = envelope === null ? "" : `"envelope":${JSON.stringify(envelope)}`;
  }

  request(id: number, request: PeerRequest): Message {
    const { text, values } = this.params(request);
    return {
      text: `{"jsonrpc":"2.0","id":${id},"method":"${request.method}","params":${
        this.enveloped(text)
      }}`,
      values,
      encoded: values.length === 0 ? undefined : (request as PutRequest).encoded,
    };
  }

  /** The answer to a call. An error of the core becomes a JSON-RPC error. */
  reply(id: string, reply: PeerReply): Message {
    if (reply.status !== "error") return this.result(id, reply);
    const { status: _, ...data } = reply;
    const code = reply.error.code === "unknown-method" ? RpcCode.unknownMethod : RpcCode.refused;
    return this.error(id, { code, message: reply.error.message, data });
  }

  /** A result from an object, with the envelope added. */
  result(id: string, result: object): Message {
    const { text, values } = this.json(result, bringsLargeValue(result as PeerReply));
    return { text: `{"jsonrpc":"2.0","id":${id},"result":${this.enveloped(text)}}`, values };
  }

  error(id: string, { code, message, data = {} }: RpcError): Message {
    return plainMessage(
      `{"jsonrpc":"2.0","id":${id},"error":{"code":${code},"message":${
        JSON.stringify(message)
      },"data":${this.enveloped(JSON.stringify(data))}}}`,
    );
  }

  private params(request: PeerRequest): Message {
    if (request.method !== "replica.put") {
      return this.json({ ...request, method: undefined }, isForwardedPut(request));
    }
    // The siblings may be JSON already, as the disk and the other peers get them too.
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

  /** The JSON of an object, with the envelope as its first member. */
  private enveloped(object: string): string {
    if (this.envelope === "") return object;
    return `{${this.envelope}${object === "{}" ? "" : ","}${object.slice(1)}`;
  }

  /** A single call is only JSON. In a stream, whose messages have no envelope, large values are beside it. */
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
