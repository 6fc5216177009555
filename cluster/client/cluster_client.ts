/**
 * Drives the nodes of one cluster through their REST API, for `admin`, the launcher, the dashboard,
 * the autoscaler, `soak` and live scenarios.
 *
 * A failed request throws {@link ClusterError}, unless the method says otherwise. Reads and writes
 * of keys do not go through this client.
 */
import { setTimeout as delay } from "node:timers/promises";
import type { Fetch } from "../../lib/client/http.ts";
import {
  type ActName,
  askRoute,
  CHANGE_TIMEOUT_MS,
  NodeError,
  type PlanFields,
  type Question,
  whilePlansAreOutdated,
} from "../../lib/client/node_requests.ts";
import { isBelievedAlive } from "../../lib/dynamo/membership/act_refusals.ts";
import type { Position } from "../../lib/dynamo/ring/position.ts";
import type { RingState } from "../../lib/dynamo/ring/ring_state.ts";
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import type { MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { NodeApi, NodeStatus, Shape } from "../../lib/node_api/routes.ts";
import { readSecret } from "../../nodes/system/secret.ts";
import { asFailure, ClusterError, explain } from "./cluster_error.ts";

export interface NodeAddress {
  readonly id: NodeId;
  readonly url: string;
}

/**
 * The node to ask: a plain URL, or an id with a URL. Errors name the node by its id if that is
 * given.
 */
type Target = string | NodeAddress;

/** The progress of membership changes, as seen by the member that reports the most work left. */
export interface ClusterTransfers extends TransfersState {
  readonly seenBy: NodeId;
}

interface ClientOptions {
  readonly secret?: string | undefined;
  /**
   * A file that is read for each request in place of `secret`, so that the secret can be rotated.
   */
  readonly secretFile?: string;
  readonly fetch?: Fetch;
  /** The time that a node may take to answer a request. */
  readonly timeoutMs?: number;
  /** True to name nodes by their URLs in errors, even if their ids are known. */
  readonly namesByUrl?: boolean;
}

/**
 * Matches the routes that need no secret. `ask` sends them none, so that a server which turns out
 * not to be a node never sees the secret.
 */
const OPEN_ROUTES = /^GET \/(status|ready|health|latencies|ring)\b/;
const FAULTS_TIMEOUT_MS = 5_000;
/**
 * The longest wait for a member to notice that a node is down. If it takes longer, the node may be
 * alive and only unreachable from here.
 */
const DETECTION_MS_MAX = 30_000;
const POLL_MS = 100;

export class ClusterClient {
  readonly timeoutMs: number;

  constructor(private readonly options: ClientOptions) {
    this.timeoutMs = options.timeoutMs ?? CHANGE_TIMEOUT_MS;
  }

  /**
   * Sends a request to one of the node's routes in `lib/node_api`, and returns the typed answer.
   */
  async ask<R extends keyof NodeApi>(
    node: Target,
    route: R,
    question: Question<R> = {},
  ): Promise<NodeApi[R]["answer"]> {
    const { url, id } = typeof node === "string" ? { url: node, id: undefined } : node;
    const secret = OPEN_ROUTES.test(route) ? null : await this.#secret();
    const request = { timeoutMs: this.timeoutMs, ...question, secret };
    try {
      return await askRoute(url, route, request, this.options.fetch);
    } catch (error) {
      throw error instanceof NodeError
        ? explain(error, url, this.options.namesByUrl ? undefined : id)
        : error;
    }
  }

  /**
   * Sends the same request to all nodes concurrently. Returns each node's answer or error, in the
   * nodes' order.
   */
  async askEach<R extends keyof NodeApi>(
    nodes: readonly NodeAddress[],
    route: R,
    question?: Question<R>,
  ): Promise<Map<NodeId, NodeApi[R]["answer"] | ClusterError>> {
    const entryOf = async (node: NodeAddress) =>
      [node.id, await this.ask(node, route, question).catch(asFailure)] as const;
    return new Map(await Promise.all(nodes.map(entryOf)));
  }

  /**
   * Returns the paths of a member's files. A node that has a client token reveals them only with
   * the secret, so its status is requested again. That is safe, as the `first` status has shown
   * that the server is a node.
   */
  async files(
    url: string,
    first: NodeStatus,
  ): Promise<Pick<NodeStatus, "storeFile" | "warningFiles">> {
    const request = { timeoutMs: this.timeoutMs, secret: await this.#secret() };
    const { storeFile, warningFiles } = first.storeFile === null && request.secret
      ? await askRoute(url, "GET /status", request, this.options.fetch).catch(() => first)
      : first;
    return { storeFile, warningFiles };
  }

  /**
   * Asks a node to create its cluster for as long as the nodes are `starting`, and returns that
   * promise's result. Failed requests are ignored, as the node may not listen yet.
   */
  async initDuring<T>(node: Target, starting: Promise<T>): Promise<T> {
    const started = new AbortController();
    const { signal } = started;
    const ask = async () => {
      while (await this.ask(node, "POST /init", { signal }).catch(asFailure) instanceof Error) {
        await pollDelay(signal);
      }
    };
    const asking = ask().catch((error) => {
      if (!signal.aborted) throw error;
    });
    return (await Promise.all([starting.finally(() => started.abort()), asking]))[0];
  }

  /**
   * Plans a membership change; nothing moves. Only the same node can commit the plan. `force` is
   * sent only if the node refuses the plan without it, so a plan that shows no risk cannot cause one.
   */
  plan(node: Target, act: ActName, { force, ...fields }: PlanFields): Promise<Shape<"Plan">> {
    const ask = (given: PlanFields) => {
      // The cast is safe, as the node validates that the fields fit this kind of change.
      const body = { plan: true, ...given } as NodeApi[`POST /membership/${ActName}`]["body"];
      return this.ask(node, `POST /membership/${act}`, { body, timeoutMs: this.#changeTimeoutMs });
    };
    return ask(fields).catch((error: unknown) => {
      if (force !== true || !asFailure(error).message.includes("--force")) throw error;
      return ask({ ...fields, force });
    });
  }

  /**
   * Commits a plan on the node that made it. After any error but a refusal, the plan may have been
   * committed all the same.
   */
  async commit(node: Target, act: ActName, planId: string): Promise<void> {
    const question = { body: { planId }, timeoutMs: this.#changeTimeoutMs };
    await this.ask(node, `POST /membership/${act}`, question);
  }

  /**
   * Plans and commits a membership change, and repeats both steps if the membership changes in
   * between.
   */
  planAndCommit(node: Target, act: ActName, fields: PlanFields): Promise<void> {
    return whilePlansAreOutdated(async () =>
      this.commit(node, act, (await this.plan(node, act, fields)).planId)
    );
  }

  /**
   * Returns a sentence that names a node which believes another of these nodes to be down, or null
   * if none does.
   */
  async suspicionAmong(nodes: readonly NodeAddress[]): Promise<string | null> {
    for (const node of nodes) {
      const { peers } = await this.ask(node, "GET /status");
      const missed = nodes.find(({ id }) => id !== node.id && !peers[id]?.up);
      if (missed !== undefined) return `${node.id} believes that ${missed.id} is down`;
    }
    return null;
  }

  /** Tells one member to give up the missing data of the ranges that begin at these positions. */
  async acceptLoss(member: Target, ranges: readonly Position[]): Promise<void> {
    const question = { body: { ranges }, timeoutMs: this.#changeTimeoutMs };
    await this.ask(member, "POST /membership/accept-loss", question);
  }

  /** Returns the progress of membership changes, as this one node knows it. */
  transfers(node: Target, signal?: AbortSignal): Promise<TransfersState> {
    return this.ask(node, "GET /membership/transfers", { signal });
  }

  /**
   * Returns the progress of membership changes according to the node that reports the most
   * transfers left. Throws if no node answers.
   */
  async slowestTransfers(nodes: readonly NodeAddress[]): Promise<ClusterTransfers> {
    const answers = await this.askEach(nodes, "GET /membership/transfers");
    const [slowest] = [...answers]
      .flatMap(([seenBy, answer]) => answer instanceof ClusterError ? [] : { ...answer, seenBy })
      .sort((a, b) => b.left - a.left);
    if (slowest !== undefined) return slowest;
    throw [...answers.values()][0] ??
      new ClusterError("unfit", "Cannot tell the progress of the changes: no node is running");
  }

  /**
   * Returns the member status of `id` as each node knows it, with null for a node that does not
   * know `id` or does not answer.
   */
  async memberStatusesAt(
    nodes: readonly NodeAddress[],
    id: NodeId,
    signal?: AbortSignal,
  ): Promise<(MemberStatus | null)[]> {
    const answers = await this.askEach(nodes, "GET /membership/transfers", { signal });
    return [...answers.values()].map((each) =>
      each instanceof ClusterError ? null : memberStatusIn(each, id)
    );
  }

  /**
   * Sets the faults that a node with `--allow-faults` injects. Null ends all faults, as a restart
   * also does.
   */
  async setFaults(node: Target, body: NodeApi["PUT /faults"]["body"] | null): Promise<void> {
    const timeoutMs = FAULTS_TIMEOUT_MS;
    if (body === null) await this.ask(node, "DELETE /faults", { timeoutMs });
    else await this.ask(node, "PUT /faults", { body, timeoutMs });
  }

  /**
   * Returns the node's own record of the key, or null if it has none. This starts no read repair.
   */
  record(node: Target, key: string): Promise<Shape<"HeldRecord"> | null> {
    return this.ask(node, "GET /debug/keys/{key}", { key }).catch((error) => {
      if (asFailure(error).code === "absent") return null;
      throw error;
    });
  }

  get #changeTimeoutMs(): number {
    return Math.max(this.timeoutMs, CHANGE_TIMEOUT_MS);
  }

  async #secret(): Promise<string | undefined> {
    const { secret, secretFile } = this.options;
    return secretFile === undefined ? secret : await readSecret(secretFile);
  }
}

/**
 * Runs `step`, which plans or commits the removal or replacement of a node. A member refuses that
 * while it believes the node to be up, so the step is repeated for some time as long as `isDead`
 * says otherwise. A commit can be refused too, if late gossip about the dead node's last start
 * makes it seem alive again.
 */
export async function onceBelievedDown<T>(
  step: () => Promise<T>,
  isDead: () => boolean,
  signal?: AbortSignal,
): Promise<T> {
  const deadlineMs = performance.now() + DETECTION_MS_MAX;
  for (;; await pollDelay(signal)) {
    try {
      return await step();
    } catch (error) {
      const isEarly = isBelievedAlive(asFailure(error).message) && isDead();
      if (!isEarly || performance.now() > deadlineMs) throw error;
    }
  }
}

export function memberStatusIn({ members }: TransfersState, id: NodeId): MemberStatus | null {
  return members.find((member) => member.id === id)?.memberStatus ?? null;
}

/** Converts the answer of `GET /ring` to the state from which a `Ring` can be built. */
export function ringStateOf(answer: Shape<"Ring">): RingState {
  const { partitioning, partitions, tokens, segments, zoneRule } = answer;
  const members = answer.members.filter(({ memberStatus }) => memberStatus === "member")
    .map(({ id, weight, zone }) => zone === undefined ? { id, weight } : { id, weight, zone });
  const optional = { ...segments && { segments }, ...zoneRule && { zoneRule } };
  return { partitioning, partitions, tokens, members, ...optional };
}

/** Waits before the next poll. Rejects with the signal's reason when it aborts. */
export function pollDelay(signal?: AbortSignal, delayMs = POLL_MS): Promise<void> {
  return delay(delayMs, undefined, { signal }).catch(() => signal?.throwIfAborted());
}
