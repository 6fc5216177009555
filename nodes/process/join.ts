/**
 * How a node that was started with `--join` or `--peers` becomes a member: it asks a running member for a plan, logs
 * what would move, and commits the plan. It uses the same REST requests as an operator. Joining stays an
 * explicit membership change (SOSP 2007, section 4.8.1), as this node was started in order to join.
 */
import type { Fetch } from "../../lib/client/http.ts";
import {
  askRoute,
  CHANGE_TIMEOUT_MS,
  NodeError,
  whilePlansAreOutdated,
} from "../../lib/client/node_requests.ts";
import { isTransientStatus } from "../../lib/client/results.ts";
import { isPlanOutdated } from "../../lib/dynamo/membership/act_refusals.ts";
import type { MemberStatus } from "../../lib/dynamo/types/ids.ts";
import type { NodeApi, Shape } from "../../lib/node_api/routes.ts";
import type { JoinAttributes } from "../host/service_options.ts";
import { fetchFromNode } from "../rpc/http2/fetch.ts";
import { isWrongServer } from "../rpc/http2/request.ts";
import { askNode, lastCallMs, OneShotCallError } from "../rpc/one_shot_call.ts";
import { askCluster } from "./ask_peers.ts";
import { membershipIn } from "./cluster_choice.ts";
import type { NodeLog, RunningNode } from "./node.ts";

interface JoinOptions {
  /** The URL of the member to join through. */
  readonly join: string;
  /** The name of that member in messages. Default: `--join` and its URL. */
  readonly via?: string;
  readonly joinAttributes: JoinAttributes;
  readonly log: NodeLog;
}

/** The node could not join. The message is for the person who started it. */
export class JoinError extends Error {
  override name = "JoinError";
}

/** The node warns if it has not learned of its own admission this long after the commit. */
const WARN_AFTER_MS = 15_000;
/** The minimum time between two attempts to join. */
const RETRY_MS = 250;

/**
 * Joins through whichever member answers, and returns true once the node is a member. Returns false
 * for a node that has left or was removed: a supervisor that restarts it must not undo that
 * decision. Throws {@link JoinError}.
 */
export async function admitThroughAny(
  node: RunningNode,
  options: Omit<JoinOptions, "join">,
): Promise<boolean> {
  const { service } = node;
  const { self } = service.boot;
  const logged = new Set<string>();
  while (service.memberStatus === null) {
    const views = await Promise.all(service.members.map(async ({ id, url }) => {
      const answer = await askCluster(url, { secret: service.secret, ca: service.ca });
      return { id, url, view: answer.kind === "cluster" ? membershipIn(answer, self) : null };
    }));
    // Check with every member: the peer that gave this node the membership may not know that it has
    // left.
    if (views.some(({ view }) => view?.isGone(self))) return false;
    const member = views.find(({ id, view }) => view?.entry(id)?.memberStatus === "member");
    if (member === undefined) {
      if (!logged.has("silence")) options.log.info("waiting for a member that can admit this node");
      logged.add("silence");
    } else if (await admit(node, { ...options, join: member.url, via: `'${member.id}'` }, logged)) {
      return true;
    }
    await pause();
  }
  return service.memberStatus === "member" || service.memberStatus === "leaving";
}

/**
 * Joins through one member, and returns true once the node knows that it is a member. If `logged`,
 * the set of topics already logged, is given, it makes only one attempt, and returns false if that
 * fails. Throws {@link JoinError}.
 */
export async function admit(
  node: RunningNode,
  options: JoinOptions,
  logged?: Set<string>,
): Promise<boolean> {
  const { service } = node;
  const { log } = options;
  const id = service.boot.self;
  const membership = untilMember(service);
  let warning: ReturnType<typeof setTimeout> | undefined;
  try {
    const topics = logged ?? new Set<string>();
    while (!await planAndCommit(node, options, topics)) {
      if (logged !== undefined) return false;
      await pause();
    }
    warning = setTimeout(() => {
      const reach = `can the members reach ${service.self.url}?`;
      log.warn(`'${id}' is admitted, but no member has told it so yet; ${reach}`);
    }, WARN_AFTER_MS);
    await membership.promise;
    log.info(`'${id}' is admitted; GET /membership/transfers shows how much data still moves`);
    return true;
  } finally {
    clearTimeout(warning);
    membership.stop();
  }
}

/**
 * Waits before the next attempt. The jitter keeps nodes that join together from invalidating each
 * other's plans again.
 */
function pause(): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, RETRY_MS * (1 + Math.random())));
}

/**
 * Makes one attempt to plan and commit the join, and returns true if it is committed. Throws if the
 * member refuses for a lasting reason.
 */
async function planAndCommit(
  { service }: RunningNode,
  { join, via = `--join ${join}`, joinAttributes, log }: JoinOptions,
  logged: Set<string>,
): Promise<boolean> {
  // Read the credentials for each attempt, because a reload may have changed them.
  const { secret, ca } = service;
  const id = service.boot.self;
  const fields = { url: service.self.url, ...joinAttributes };
  const isNew = (topic: string): boolean => {
    if (logged.has(topic)) return false;
    logged.add(topic);
    return true;
  };
  let isServerWrong = false;
  const send: Fetch = (url, init) =>
    fetchFromNode(url, init, ca).catch((error) => {
      isServerWrong = isWrongServer(error);
      throw error;
    });
  // Allow for a slow link: this request, and the member's two calls back to this node, each take
  // about as long as the last call did.
  const timeoutMs = CHANGE_TIMEOUT_MS + 4 * lastCallMs(join);
  const ask = (body: NodeApi["POST /membership/join"]["body"]) =>
    askRoute(join, "POST /membership/join", { body, secret, timeoutMs }, send);
  const onPlan = (plan: Shape<"Plan">) => {
    if (isNew("plan")) {
      log.info(`joining the cluster of ${join} as '${id}' at ${fields.url}: ${describe(plan)}`);
    }
    for (const warning of plan.warnings) if (isNew(warning)) log.warn(warning);
  };
  if (service.memberStatus === "member") return true;
  try {
    await whilePlansAreOutdated(async () => {
      const plan = await ask({ plan: true, ...fields });
      const unfit = await service.whyUnfitPeer(join);
      if (unfit !== null) throw new JoinError(`Cannot join through ${via}: ${unfit}`);
      onPlan(plan);
      await ask({ planId: plan.planId });
    });
    return true;
  } catch (error) {
    if (error instanceof OneShotCallError) {
      if (error.isRefusal) throw new JoinError(`Cannot join through ${via}: ${error.message}`);
      if (isNew("greeting")) {
        log.warn(`waiting for ${via}, which does not answer: ${error.message}`);
      }
      return false;
    }
    if (!(error instanceof NodeError)) throw error;
    // An earlier commit took effect, but its answer was lost.
    if (error.message.endsWith(`is a member already, at ${fields.url}`)) return true;
    const cause = isServerWrong ? null : temporaryCause(error);
    if (cause === null) throw joinError(error, id, via);
    if (error.status !== null && await hasGone(join, secret, ca)) {
      throw new JoinError(`Cannot join through ${via}: that node is no longer a member`);
    }
    if (isNew(cause)) log.warn(`waiting for ${via}, which ${cause}: ${error.message}`);
    return false;
  }
}

/**
 * Returns the temporary reason why the member cannot admit a node; null if waiting will not help.
 */
function temporaryCause(error: NodeError): string | null {
  const { status, code, message } = error;
  if (status === null) return code === "invalid" ? null : "does not answer";
  // A node forgets its plans when it restarts, and when many newer ones are made.
  if (isPlanOutdated(error) || code === "unknown-plan") return "is busy with another change";
  // Nodes that start together may join through each other.
  if (message.endsWith("which is not a member itself")) return "is not a member";
  // On a busy machine, the member's call to this node can time out.
  if (/no answer within \d+ ms$/.test(message)) return "has no answer from this node";
  // A new machine or pod can start before DNS knows its name.
  if (/the host \S+ was not found$|getaddrinfo/.test(message)) {
    return "cannot resolve this node's name yet";
  }
  if (/No route to host|is unreachable|E(HOST|NET)UNREACH/.test(message)) {
    return "has no route to this node yet";
  }
  return isTransientStatus(status) && code !== "removed" ? "is not ready" : null;
}

/**
 * True if the node at `url` has left or was removed. Its refusal alone does not tell, because a
 * node that has yet to join refuses in the same words.
 */
async function hasGone(
  url: string,
  secret: string | null,
  ca: string | undefined,
): Promise<boolean> {
  const identity = await askNode(url, "identify", { secret, ca }).catch(() => null);
  return identity?.["memberStatus"] === "left" || identity?.["memberStatus"] === "removed";
}

/** Describes a plan in one line. */
function describe({ ranges, copies, keys, bytes }: Shape<"Plan">): string {
  return `${ranges} ranges change owners, and ${copies} copies of ranges move: about ${keys} keys, ` +
    `${bytes} bytes`;
}

function joinError({ status, message }: NodeError, id: string, via: string): JoinError {
  return new JoinError(
    status === null
      ? `Cannot join through ${via}: ${message}`
      : `The cluster of ${via} does not admit '${id}': ${message}`,
  );
}

/**
 * Returns a promise that resolves when this node learns that it is a member. The node that
 * committed the plan tells it, and gossip does if that message is lost.
 */
function untilMember(service: RunningNode["service"]) {
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => {
    if (service.memberStatus === "member" satisfies MemberStatus) resolve();
  };
  check();
  return { promise, stop: service.onMemberStatus(check) };
}
