/**
 * The server of a node with `--peers` or `--cluster-id` while it has no cluster. It answers that
 * the node is alive, is not ready, and has no cluster, and it takes the request of `admin init`.
 *
 * It also records the members that call the node as one of their own. Their cluster exists, so
 * after the first such call the node vetoes a founding, even after a restart.
 */
import { askRoute, CHANGE_TIMEOUT_MS, NodeError } from "../../lib/client/node_requests.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { jsonAnswer } from "../http/json_answer.ts";
import { problem } from "../http/problems.ts";
import { plainMessage } from "../rpc/attachments.ts";
import { fetchFromNode } from "../rpc/http2/fetch.ts";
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
import { type Candidate, listeningMs, type Wait, type WaitingReport } from "./founding.ts";
import type { Caller, KnownPeersFile } from "./known_peers.ts";
import { listen } from "./listen.ts";
import type { NodeLog, NodeOptions } from "./node.ts";
import type { ListedPeer } from "../config/peer_list.ts";
import type { Address } from "../config/own_address.ts";
import { BearerCheck } from "../system/secret.ts";

// Do not change the words "it waits for a": `admin` matches on them (`cluster/client/members.ts`).
const NO_CLUSTER = "the node's store is empty, and it waits for a cluster";
const LISTENING = "listening for members of an existing cluster";
const TITLE = "The node waits for its cluster";
const CALLERS_MAX = 16;

export interface WaitingServer {
  /**
   * What the node reports about itself to peers that ask; null while it may be about to adopt a
   * cluster, and always under `--cluster-id`.
   */
  candidate: Candidate | null;
  /** The members that have called this node and are not in `--peers`, the latest last. */
  callers: readonly Caller[];
  /** Returns the reason why the node is no candidate; null if it is one. */
  whyNoFounding(): Wait | null;
  /** True while a request of `admin init` waits for its answer. It is not remembered after that. */
  readonly isInitAsked: boolean;
  /** Answers that request: with whether the node starts as the founder, or with why it waits. */
  answerInit(outcome: InitOutcome): void;
  useCredentials(credentials: Credentials): void;
  close(): Promise<void>;
}

type InitOutcome = { readonly created: boolean } | Wait;

interface WaitingNode {
  readonly id: NodeId;
  readonly flags: NodeFlags;
  readonly knownPeers: KnownPeersFile;
  readonly log: NodeLog;
  /** The sign that the node's cluster exists, if the node has one from its start. */
  readonly veto: string | null;
}

/** Opens the port of a node that has no cluster yet. Throws `StartError` if it cannot listen. */
export async function openWaitingServer(
  options: NodeOptions,
  { host, port }: Address,
  { id, flags, knownPeers, log, veto }: WaitingNode,
): Promise<WaitingServer> {
  const stored = knownPeers.read();
  const known = stored.id === id ? stored : { urls: [] };
  const openedAtMs = performance.now();
  const peers = new BearerCheck(options.secret, options.secondSecret);
  let credentials: Pick<Credentials, "secret" | "ca"> = options;
  let init: PromiseWithResolvers<InitOutcome> | null = null;
  const server: WaitingServer = {
    candidate: null,
    callers: known.callers ?? [],
    whyNoFounding: () => {
      const isCalled = server.callers.length > 0;
      const reason = veto ?? (isCalled && waitingForCallers(server.callers, id, knownPeers.path));
      if (reason) return { reason, isVetoed: true };
      const isListening =
        performance.now() - openedAtMs < listeningMs(flags, slowestConnectionMs());
      return isListening ? { reason: LISTENING } : null;
    },
    get isInitAsked() {
      return init !== null;
    },
    answerInit: (outcome) => {
      init?.resolve(outcome);
      init = null;
    },
    useCredentials: (given) => {
      credentials = given;
      peers.accept(given.secret, given.secondSecret);
      if (given.tls !== undefined) listening.use?.(given.tls);
    },
    close: () => {
      server.answerInit({ reason: `'${id}' has stopped waiting: see its log` });
      return listening.close();
    },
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
  // Only the first id founds, so that requests at different nodes cannot create two clusters.
  const askForCluster = (): InitOutcome | Promise<InitOutcome> => {
    const why = server.whyNoFounding();
    if (why !== null) return { ...why, reason: `'${id}' is ${why.reason}` };
    const founder = flags.peers?.[0];
    if (founder !== undefined && founder.id !== id) return passInitTo(founder, credentials);
    return (init ??= Promise.withResolvers()).promise;
  };
  const answer = async ({ method, url, headers, body }: Request): Promise<Response> => {
    const path = URL.parse(url)?.pathname;
    if (path === "/health") return jsonAnswer({ status: "alive" });
    const hasSecret = peers.passes(headers.get("authorization"));
    if (path === RPC_PATH && hasSecret) noteCall(parseEnvelope(headers.get(ENVELOPE_HEADER)));
    // Tell a starting node's question from a member's stream: only the stream has an envelope.
    const isAsked = path === RPC_PATH && !headers.has(ENVELOPE_HEADER) &&
      headers.get("content-type")?.startsWith(JSON_LINES) === true;
    const isInit = method === "POST" && path === "/init";
    const canReport = server.candidate !== null || clusterId !== undefined;
    if (!isInit && !(isAsked && canReport)) return problem("not-ready", detail, { title: TITLE });
    if (!hasSecret) {
      const needs = `${path} needs 'Authorization: Bearer' with the cluster's secret`;
      return problem("unauthorized", needs, {}, { "www-authenticate": 'Bearer realm="dynamo"' });
    }
    if (isInit) return initAnswer(await askForCluster());
    const why = server.whyNoFounding();
    const message = why === null ? NO_CLUSTER : `the node is ${why.reason}`;
    const data: WaitingReport = {
      stance: why === null ? "candidate" : why.isVetoed ? "veto" : "listening",
      ...server.candidate && { undecided: server.candidate },
    };
    return respondWithMessages(body, (_, send) => {
      // This error code makes a node retry if it is joining through this node.
      const error = { code: RpcCode.overloaded, message, data };
      send(plainMessage(JSON.stringify({ jsonrpc: "2.0", id: 1, error })));
    });
  };
  const listening = await listen({ ...options, host, log }, port, answer, options.onDefect);
  logCallers();
  return server;
}

async function passInitTo(
  { id, url }: ListedPeer,
  { secret, ca }: Pick<Credentials, "secret" | "ca">,
): Promise<InitOutcome> {
  const request = { secret, timeoutMs: CHANGE_TIMEOUT_MS };
  try {
    return await askRoute(url, "POST /init", request, (to, init) => fetchFromNode(to, init, ca));
  } catch (error) {
    if (!(error instanceof NodeError)) throw error;
    const { status, code, message } = error;
    if (status === null) return { reason: `'${id}' at ${url} does not answer: ${message}` };
    return { reason: message, isVetoed: code === "act-refused" };
  }
}

function initAnswer(outcome: InitOutcome): Response {
  if ("created" in outcome) return jsonAnswer(outcome);
  return problem(outcome.isVetoed ? "act-refused" : "not-ready", outcome.reason, { title: TITLE });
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
    `To create a new cluster instead, stop that cluster's nodes, ${deleteFile}` +
    `and start '${id}' again`;
}
