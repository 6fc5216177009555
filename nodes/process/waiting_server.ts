/**
 * The server of a node with `--peers` or `--cluster-id` while it has no cluster. It answers that
 * the node is alive, is not ready, and has no cluster.
 *
 * It also records the members that call the node as one of their own. Their cluster exists, so
 * after the first such call the node is never a candidate for a founding, even after a restart.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { problem } from "../http/problems.ts";
import { plainMessage } from "../rpc/attachments.ts";
import { slowestConnectionMs } from "../rpc/http2/steps.ts";
import {
  ENVELOPE_HEADER,
  type Greeting,
  JSON_LINES,
  parseEnvelope,
  refuseEnvelope,
  RPC_PATH,
  RpcCode,
} from "../rpc/messages.ts";
import { respondWithMessages } from "../rpc/stream.ts";
import { fits } from "../codec/guards.ts";
import { NODE_URL } from "../rpc/membership_guards.ts";
import { mayBelongTo } from "./claims.ts";
import type { Credentials } from "./credentials.ts";
import type { NodeFlags } from "../config/flags.ts";
import { type Candidate, listeningMs } from "./founding.ts";
import type { Caller, KnownPeersFile } from "./known_peers.ts";
import { listen } from "./listen.ts";
import type { NodeLog, NodeOptions } from "./node.ts";
import type { Address } from "../config/own_address.ts";
import { BearerCheck } from "../system/secret.ts";

const NO_CLUSTER = "the node has no cluster yet, and waits for its peers";
const CALLERS_MAX = 16;

export interface WaitingServer {
  /**
   * What the node reports about itself to peers that ask; null while it may be about to adopt a
   * cluster, and always under `--cluster-id`.
   */
  candidate: Candidate | null;
  /** The members that have called this node and are not in `--peers`, the latest last. */
  callers: readonly Caller[];
  /**
   * Returns the reason why the node may neither found a cluster nor take part in a founding; null
   * if it may.
   */
  whyNoFounding(): string | null;
  useCredentials(credentials: Credentials): void;
  close(): Promise<void>;
}

interface WaitingNode {
  readonly id: NodeId;
  readonly flags: NodeFlags;
  readonly knownPeers: KnownPeersFile;
  readonly log: NodeLog;
}

/** Opens the port of a node that has no cluster yet. Throws `StartError` if it cannot listen. */
export async function openWaitingServer(
  options: NodeOptions,
  { host, port }: Address,
  { id, flags, knownPeers, log }: WaitingNode,
): Promise<WaitingServer> {
  const stored = knownPeers.read();
  const known = stored.id === id ? stored : { urls: [] };
  const openedAtMs = performance.now();
  const peers = new BearerCheck(options.secret, options.secondSecret);
  const server: WaitingServer = {
    candidate: null,
    callers: known.callers ?? [],
    whyNoFounding: () => {
      if (server.callers.length > 0) return waitingForCallers(server.callers, id, knownPeers.path);
      const isListening =
        performance.now() - openedAtMs < listeningMs(flags, slowestConnectionMs());
      return isListening
        ? "listening for members of an existing cluster before one is founded"
        : null;
    },
    useCredentials: ({ secret, secondSecret, tls }) => {
      peers.accept(secret, secondSecret);
      if (tls !== undefined) listening.use?.(tls);
    },
    close: () => listening.close(),
  };
  const { clusterId } = flags;
  const detail = clusterId === undefined
    ? NO_CLUSTER
    : `the node's store is empty, and it waits for a member of the cluster with the id ` +
      `${clusterId} (check --cluster-id, and see the node's log)`;
  // Under `--cluster-id` the callers are not why the node waits, so their advice would be wrong.
  const logCallers = () => {
    if (server.callers.length === 0 || clusterId !== undefined) return;
    log.info(waitingForCallers(server.callers, id, knownPeers.path));
  };
  const noteCall = (envelope: unknown) => {
    const caller = callerIn(envelope, id, flags);
    if (caller === null) return;
    if (server.callers.some((each) => each.id === caller.id && each.url === caller.url)) return;
    const others = server.callers.filter((each) => each.id !== caller.id);
    const callers = [...others, caller].slice(-CALLERS_MAX);
    server.callers = callers;
    knownPeers.write({ ...known, id, callers });
    logCallers();
  };
  const answer = ({ url, headers, body }: Request): Response => {
    const path = URL.parse(url)?.pathname;
    if (path === "/health") return jsonAnswer({ status: "alive" });
    const hasSecret = peers.passes(headers.get("authorization"));
    if (path === RPC_PATH && hasSecret) noteCall(parseEnvelope(headers.get(ENVELOPE_HEADER)));
    // Tell a starting node's question from a member's stream: only the stream has an envelope.
    const isAsked = path === RPC_PATH && !headers.has(ENVELOPE_HEADER) &&
      headers.get("content-type")?.startsWith(JSON_LINES) === true;
    if (!isAsked || server.candidate === null) {
      return problem("not-ready", detail, { title: "The node waits for its cluster" });
    }
    if (!hasSecret) {
      const needs = `${RPC_PATH} needs 'Authorization: Bearer' with the cluster's secret`;
      return problem("unauthorized", needs, {}, { "www-authenticate": 'Bearer realm="dynamo"' });
    }
    const why = server.whyNoFounding();
    const message = why === null ? NO_CLUSTER : `the node is ${why}`;
    // Nest the description of an undecided node, so that a founder does not take it for a candidate.
    const data = why === null ? server.candidate : { undecided: server.candidate };
    return respondWithMessages(body, (_, send) => {
      // This error code makes a node retry if it is joining through this node.
      const error = { code: RpcCode.overloaded, message, data };
      send(plainMessage(JSON.stringify({ jsonrpc: "2.0", id: 1, error })));
    });
  };
  const listening = await listen(
    { ...options, host, log },
    port,
    (request) => Promise.resolve(answer(request)),
    options.onDefect,
  );
  logCallers();
  return server;
}

/**
 * Returns the member that opened a stream with this envelope, or null if its call is no obstacle to
 * founding a cluster.
 */
function callerIn(given: unknown, id: NodeId, flags: NodeFlags): Caller | null {
  const envelope = given as Greeting;
  if (refuseEnvelope(given, String(envelope?.cluster)) !== null) return null;
  const { sender, to = id, cluster, url } = envelope;
  // Do not record a node in `--peers`, which is asked anyway. It may lose its disk after its call,
  // and become a candidate again.
  const isListed = flags.peers?.some((peer) => peer.id === sender);
  if (isListed || to !== id || !mayBelongTo(flags, cluster)) return null;
  return { id: sender, ...fits(NODE_URL, url) && { url: new URL(url).origin } };
}

function waitingForCallers(callers: readonly Caller[], id: NodeId, file: string | null): string {
  const names = callers.map((each) =>
    `'${each.id}' at ${each.url ?? "an unknown address (add it to --peers)"}`
  ).join(", ");
  const deleteFile = file === null ? "" : `delete ${file}, `;
  return `waiting for the cluster of ${names}, which has called '${id}' as its member. ` +
    `To found a new cluster instead, stop that cluster's nodes, ${deleteFile}` +
    `and start '${id}' again`;
}
