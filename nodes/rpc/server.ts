/**
 * The server side of `POST /rpc`, with two content types.
 *
 * `application/json` is one call or one batch, answered when all its calls are done. It is meant
 * for curl. `application/jsonl` is a stream, which peers use: each line of the request is a call or
 * a batch, and each line of the response is a result, sent as soon as it is ready. So a call that
 * waits for a disk, or for the timeout of a dead node, does not delay others.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import {
  DENSE_JSON,
  type JsonForm,
  JsonStructureError,
  screenedJson,
} from "../../lib/text/json_structure.ts";
import { withEscapedLineEnds } from "../../lib/text/json_text.ts";
import { OpenStreams } from "../http/access.ts";
import { readBody } from "../http/request_body.ts";
import { charactersOf, type Message, parseMessage, plainMessage } from "./attachments.ts";
import { briefOf, type GetRequest } from "./known_values.ts";
import {
  BATCH_CALLS_LIMIT,
  type Envelope,
  ENVELOPE_HEADER,
  type Handshake,
  JSON_LINES,
  NO_HANDSHAKE,
  parseEnvelope,
  refuseEnvelope,
  RPC_BYTES_MAX,
  RpcCode,
  type RpcError,
  RpcWriter,
  STOPPING_ID,
} from "./messages.ts";
import { type OpenStream, respondWithMessages } from "./stream.ts";
import { isObject, shown } from "../codec/guards.ts";
import { isPeerMethod, METHOD_NAMES, validateParams } from "./message_guards.ts";

/** The limits on the calls in progress from all peers, and on their total characters. */
const RPC_CALLS_MAX = 20_000;
const RPC_CHARACTERS_MAX = 256 * 1_048_576;
/**
 * The limits on the JSON in a peer's stream. Checking JSON's structure takes as long as parsing it,
 * so that check is skipped up to the size of a full batch: 256 KiB plus one call (`peer_link.ts`).
 */
const PEER_JSON: JsonForm = { ...DENSE_JSON, smallCharactersMax: 320 * 1_024 };
const HTTP_CONFLICT = 409;
const JSON_HEADERS = { "content-type": "application/json" };

type PeerHandler = (
  from: NodeId,
  request: PeerRequest,
  answer: (reply: PeerReply) => void,
) => void;

/** The handlers of the RPC methods that need the cluster's secret but no envelope. */
export interface OpenMethods {
  /** Returns the initial configuration and current membership, for a node that wants to join. */
  readonly initialConfig: () => object;
  /** Returns this node's identity, such as its id, for a member that is about to add it. */
  readonly identify: () => object;
  /** Calls back the member that the params name, and reports whether that call worked. */
  readonly callBack?: (params: object) => Promise<object>;
}

type OpenMethod = "ping" | "initial-config" | "identify";
const OPEN_METHODS: readonly OpenMethod[] = ["ping", "initial-config", "identify"];

/** What is known of the HTTP request or stream in which a call arrived. */
interface CallContext {
  readonly writer: RpcWriter;
  /** The node that opened the stream. Null if each call names its sender in its own envelope. */
  readonly from: NodeId | null;
}

export class RpcServer {
  readonly streams = new OpenStreams();
  /** The open streams of peers, which have an envelope in their header, unlike those from curl. */
  private readonly peerStreams = new Set<OpenStream>();
  private callsInProgress = 0;
  private charactersInProgress = 0;
  private isStopping = false;
  /** Writes answers with an envelope, for callers that did not send one in a stream's header. */
  private readonly writer: RpcWriter;
  private readonly bareWriter = new RpcWriter(null);

  constructor(
    private readonly initialConfig: InitialClusterConfig,
    private readonly envelope: Envelope,
    private readonly onPeer: PeerHandler,
    private readonly openMethods: OpenMethods = {
      initialConfig: () => ({ initialConfig }),
      identify: () => ({ id: envelope.sender }),
    },
    private readonly handshake: Handshake = NO_HANDSHAKE,
  ) {
    this.writer = new RpcWriter(envelope);
  }

  /** Answers a request to `/rpc`. The cluster's secret must already have been checked. */
  async handle(request: Request): Promise<Response> {
    if (request.headers.get("content-type")?.startsWith(JSON_LINES) === true) {
      return this.stream(request);
    }
    const body = await readBody(request, RPC_BYTES_MAX);
    if (body.kind !== "read") {
      const message = body.kind === "too-large"
        ? `a request must have at most ${RPC_BYTES_MAX} bytes`
        : "the request's body is incomplete";
      return jsonResponse(
        this.writer.error("null", { code: RpcCode.invalidRequest, message }),
        body.kind === "too-large" ? 413 : 400,
      );
    }
    const text = new TextDecoder().decode(body.bytes);
    const answer = await new Promise<Message | null>((resolve) =>
      this.onMessage(plainMessage(text), { writer: this.writer, from: null }, resolve)
    );
    return answer === null ? new Response(null, { status: 204 }) : jsonResponse(answer);
  }

  private stream({ headers, body }: Request): Response {
    const header = headers.get(ENVELOPE_HEADER);
    const onOpen = (stream: OpenStream): () => void => {
      const forget = this.streams.add(headers.get("authorization"), () => stream.end());
      if (header !== null) this.peerStreams.add(stream);
      return () => {
        forget();
        this.peerStreams.delete(stream);
      };
    };
    // Without an envelope in the header, for example from curl, each line must have one.
    if (header === null) {
      const context = { writer: this.writer, from: null };
      // Escape Unicode line ends, as a caller that is not a peer may split lines at those too.
      const onLine = (line: Message, send: (answer: Message | null) => void): void =>
        this.onMessage(line, context, (answer) => {
          send(answer && plainMessage(withEscapedLineEnds(answer.text)));
        });
      return respondWithMessages(body, onLine, onOpen);
    }
    const envelope = parseEnvelope(header);
    const refused = this.refuseStream(envelope);
    if (refused !== null) return jsonResponse(this.writer.error("null", refused), HTTP_CONFLICT);
    const context = { writer: this.bareWriter, from: (envelope as Envelope).sender };
    const response = respondWithMessages(
      body,
      (message, send) => this.onMessage(message, context, send),
      onOpen,
    );
    const own = { ...this.envelope, ...this.handshake.introduction() };
    response.headers.set(ENVELOPE_HEADER, JSON.stringify(own));
    return response;
  }

  private refuseStream(given: unknown): RpcError | null {
    const envelope = given as Envelope;
    // Check all but the cluster's name first, so the handshake also sees callers of other clusters.
    const malformed = refuseEnvelope(given, String(envelope?.cluster));
    if (malformed !== null) return malformed;
    const otherName = refuseEnvelope(given, this.initialConfig.config.cluster);
    const otherNode = this.refuseTarget(envelope);
    const message = otherNode === null ? this.handshake.onCaller(envelope) : null;
    return otherName ?? otherNode ??
      (message === null ? null : { code: RpcCode.otherCluster, message });
  }

  private refuseTarget({ to }: Envelope): RpcError | null {
    const { sender } = this.envelope;
    if (to === undefined || to === sender) return null;
    return {
      code: RpcCode.otherNode,
      message: `this is node '${sender}': the stream is for '${shown(to)}'`,
    };
  }

  /** Refuses new calls from now on, and asks the peers to end their streams. */
  stopAccepting(): void {
    this.isStopping = true;
    const error = { code: RpcCode.overloaded, message: "the node is stopping" };
    for (const stream of this.peerStreams) {
      stream.send(this.bareWriter.error(`${STOPPING_ID}`, error));
    }
    this.peerStreams.clear();
  }

  /** Handles a call or a batch. Calls `done` once, with the answer or with null if none is due. */
  private onMessage(
    message: Message,
    context: CallContext,
    done: (answer: Message | null) => void,
  ): void {
    let json: unknown;
    try {
      screenedJson(message.text, context.from === null ? DENSE_JSON : PEER_JSON);
      json = parseMessage(message);
    } catch (error) {
      const verb = error instanceof JsonStructureError ? "" : "is not JSON: ";
      const message = `the request ${verb}${(error as Error).message}`;
      done(context.writer.error("null", { code: RpcCode.parse, message }));
      return;
    }
    const characters = charactersOf(message);
    if (Array.isArray(json)) this.onBatch(json, characters, context, done);
    else this.onCall(json, characters, context, done);
  }

  private onBatch(
    calls: readonly unknown[],
    characters: number,
    context: CallContext,
    done: (answer: Message | null) => void,
  ): void {
    if (calls.length === 0 || calls.length > BATCH_CALLS_LIMIT) {
      const message = `a batch must have 1 to ${BATCH_CALLS_LIMIT} calls: it has ${calls.length}`;
      done(context.writer.error("null", { code: RpcCode.invalidRequest, message }));
      return;
    }
    const results: Message[] = [];
    let missing = calls.length;
    const charactersEach = Math.ceil(characters / calls.length);
    for (const call of calls) {
      this.onCall(call, charactersEach, context, (result) => {
        // A notification (a call without an id) has no entry in the batch's answer.
        if (result !== null) results.push(result);
        if (--missing > 0) return;
        const text = `[${results.map(({ text }) => text).join(",")}]`;
        done(
          results.length === 0 ? null : { text, values: results.flatMap((each) => each.values) },
        );
      });
    }
  }

  /** Handles one call. Calls `done` once, with the result, or with null for a notification. */
  private onCall(
    call: unknown,
    characters: number,
    context: CallContext,
    done: (result: Message | null) => void,
  ): void {
    if (!isCall(call)) {
      done(context.writer.error("null", {
        code: RpcCode.invalidRequest,
        message: 'a call must be an object with "jsonrpc":"2.0" and a method as text; its id is ' +
          "a string, a number or null, and its params are an object or a list",
      }));
      return;
    }
    const { id, method } = call;
    const finish = id === undefined ? () => done(null) : done;
    const idText = typeof id === "number" ? `${id}` : JSON.stringify(id ?? null);
    const params = call.params ?? {};
    if (isOpenMethod(method)) {
      const envelope = isObject(params) ? params["envelope"] : undefined;
      finish(this.openMethod(method, idText, context, envelope));
      return;
    }
    const { callBack } = this.openMethods;
    if (method === "call-back" && callBack !== undefined) {
      callBack(params)
        .then((result) => finish(context.writer.result(idText, result)));
      return;
    }
    const request = this.peerRequest(method, params, context);
    if ("code" in request) {
      finish(context.writer.error(idText, request));
      return;
    }
    const refused = this.isStopping ? "the node is stopping" : this.whyFull(characters);
    if (refused !== null) {
      finish(context.writer.error(idText, { code: RpcCode.overloaded, message: refused }));
      return;
    }
    this.callsInProgress++;
    this.charactersInProgress += characters;
    const from = context.from ?? (params as { envelope: Envelope }).envelope.sender;
    const { brief } = request as GetRequest;
    this.onPeer(from, request, (reply) => {
      this.callsInProgress--;
      this.charactersInProgress -= characters;
      finish(context.writer.reply(idText, brief === undefined ? reply : briefOf(reply)));
    });
  }

  /** Returns why the server has no room for a call, or null. A lone call is never too long. */
  private whyFull(characters: number): string | null {
    if (this.callsInProgress >= RPC_CALLS_MAX) {
      return `the node is overloaded: at most ${RPC_CALLS_MAX} calls can be in progress`;
    }
    const isRoom = this.charactersInProgress + characters <= RPC_CHARACTERS_MAX;
    if (this.callsInProgress === 0 || isRoom) return null;
    return `the node is overloaded: calls in progress have at most ${RPC_CHARACTERS_MAX} characters`;
  }

  /** Answers a method that needs no envelope, as called by curl or by a node that wants to join. */
  private openMethod(
    method: OpenMethod,
    id: string,
    context: CallContext,
    envelope: unknown,
  ): Message {
    const refused = envelope === undefined
      ? null
      : refuseEnvelope(envelope, this.initialConfig.config.cluster);
    if (refused !== null) return context.writer.error(id, refused);
    return context.writer.result(id, this.openAnswer(method));
  }

  private openAnswer(method: OpenMethod): object {
    switch (method) {
      case "ping":
        return { status: "pong" };
      case "initial-config":
        return this.openMethods.initialConfig();
      case "identify":
        return this.openMethods.identify();
    }
  }

  private peerRequest(
    method: string,
    params: object,
    { from }: CallContext,
  ): PeerRequest | RpcError {
    if (!isPeerMethod(method)) {
      const methods = [...OPEN_METHODS, ...METHOD_NAMES].join(", ");
      return {
        code: RpcCode.unknownMethod,
        message: `the method must be one of ${methods}: it is '${shown(method)}'`,
      };
    }
    if (!isObject(params)) {
      return { code: RpcCode.invalidParams, message: "params must be an object" };
    }
    const refused = from === null
      ? refuseEnvelope(params["envelope"], this.initialConfig.config.cluster)
      : null;
    if (refused !== null) return refused;
    const invalid = validateParams(method, params);
    if (invalid !== null) return { code: RpcCode.invalidParams, message: invalid };
    // The params object is reused as the request, since nobody else holds it. Its envelope is left
    // in, because deleting a property would be the most expensive step here.
    params["method"] = method;
    return params as unknown as PeerRequest;
  }
}

function isOpenMethod(method: unknown): method is OpenMethod {
  return OPEN_METHODS.includes(method as OpenMethod);
}

/** A request object of JSON-RPC 2.0. Without an id it is a notification. */
interface Call {
  readonly id?: string | number | null;
  readonly method: string;
  readonly params?: object | null;
}

function isCall(given: unknown): given is Call {
  if (!isObject(given)) return false;
  const { jsonrpc, id, method, params } = given;
  const hasId = Number.isFinite(id) || id === undefined || id === null ||
    (typeof id === "string" && id.length <= 128);
  return jsonrpc === "2.0" && hasId && typeof method === "string" &&
    (params === undefined || typeof params === "object");
}

function jsonResponse({ text }: Message, status = 200): Response {
  return new Response(`${text}\n`, { status, headers: JSON_HEADERS });
}
