/**
 * Finds out whether peers can call this node. A node with a wrong URL, firewall rule or certificate
 * can still call its peers, and they believe it up, so nothing else reveals the problem. Each
 * incoming call proves that the node is reachable. When no call arrives, the node asks some peers
 * to call it back, and they report why they cannot.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { askNode, OneShotCallError } from "../rpc/one_shot_call.ts";
import { fits } from "../codec/guards.ts";
import { NODE_URL } from "../rpc/membership_guards.ts";
import type { NodeLog } from "../system/log.ts";

/**
 * The parts of this node that `Reachability` uses. Their values can change, so they are read at
 * each use.
 */
interface OwnNode {
  readonly self: { readonly id: NodeId; readonly url: string };
  readonly secret: string | null;
  readonly ca: string | undefined;
  readonly uptimeMs: number;
  urlOf(id: NodeId): string | null;
}

/** A peer's report of why it could not call this node. */
interface Failure {
  readonly peer: NodeId;
  readonly reason: string;
}

/** A node asks its peers to call back when none has called it for this many milliseconds. */
const SILENCE_MS = 5_000;
const ASK_AGAIN_MS = 1_000;
const PEERS_ASKED_MAX = 3;
/**
 * How long the node waits for a peer's answer to `call-back`, in milliseconds. The peer may itself
 * have to wait for DNS and a connection.
 */
const ANSWER_MS = 20_000;

export class Reachability {
  /** True if a peer has called this node since its start. */
  wasReached = false;
  /**
   * The failures that peers reported in the last round of call-backs; empty if a peer has called
   * since.
   */
  failures: readonly Failure[] = [];
  private calls = 0;
  private callsAtLastPoll = 0;
  /** This node's uptime at which it next asks peers to call back; infinite while it is asking. */
  private askAtMs = 0;
  private rounds = 0;

  /** `hasMoved` is true if the node's peers may know it under another URL. */
  constructor(
    private readonly node: OwnNode,
    private readonly hasMoved: boolean,
    private readonly log?: Pick<NodeLog, "info" | "warn">,
  ) {}

  /**
   * Records that a peer's call has arrived. A call soon after the node has moved is ignored: it may
   * have gone to the old URL, and so proves nothing about the new one.
   */
  onCall(): void {
    if (this.wasReached || !this.hasMoved || this.node.uptimeMs > SILENCE_MS) this.onReached();
  }

  private onReached(): void {
    this.calls++;
    this.wasReached = true;
    if (this.failures.length === 0) return;
    this.failures = [];
    this.log?.info("peers reach this node again", { event: "unreachable-ended" });
  }

  /**
   * Asks a few of the peers that are up to call this node back, if no peer has called for a while.
   */
  async poll(peersUp: () => readonly NodeId[]): Promise<void> {
    const { calls, node } = this;
    if (this.askAtMs === Infinity) return;
    if (calls > this.callsAtLastPoll) this.askAtMs = node.uptimeMs + SILENCE_MS;
    this.callsAtLastPoll = calls;
    if (node.uptimeMs < this.askAtMs) return;
    this.askAtMs = Infinity;
    const up = peersUp();
    const first = this.rounds++ % up.length;
    const failures: Failure[] = [];
    for (const peer of [...up.slice(first), ...up.slice(0, first)].slice(0, PEERS_ASKED_MAX)) {
      if (this.calls === calls) failures.push(...await this.ask(peer));
    }
    this.askAtMs = node.uptimeMs + ASK_AGAIN_MS;
    if (this.calls > calls) return;
    const isNews = this.failures.length === 0;
    this.failures = failures;
    if (!isNews) return;
    for (const { text } of this.warnings) this.log?.warn(text, { event: "unreachable-began" });
  }

  private async ask(peer: NodeId): Promise<Failure[]> {
    const { secret, ca, self: { id, url } } = this.node;
    const options = { secret, ca, stepMs: ANSWER_MS, params: { id, url } };
    try {
      const { failure } = await askNode(this.node.urlOf(peer) ?? "", "call-back", options);
      if (typeof failure === "string") return [{ peer, reason: failure }];
      if (failure === null) this.onReached();
    } catch (error) {
      if (!(error instanceof OneShotCallError)) throw error;
    }
    return [];
  }

  /** The reason to doubt that peers can reach this node; null if they can. */
  get whyUnreached(): string | null {
    if (this.wasReached && this.failures.length === 0) return null;
    return this.warnings[0]?.text ?? `no peer has called this node at ${this.node.self.url} yet`;
  }

  get warnings(): Warning[] {
    if (this.failures.length === 0) return [];
    const causes = this.failures.map(({ peer, reason }) => `'${peer}': ${reason}`).join("; ");
    const text = `peers cannot reach this node at ${this.node.self.url} (${causes})`;
    return [{ code: "unreachable", text }];
  }
}

/**
 * Handles `call-back`: calls the member `id` at `url`. In the answer, `failure` says why the call
 * failed, or is null if it succeeded. The URL is called only if this node knows it as that
 * member's.
 */
export async function callBack(
  node: OwnNode,
  { id, url }: { readonly id?: unknown; readonly url?: unknown },
): Promise<{ failure: string | null } | { isUnknown: true }> {
  if (typeof id !== "string" || !fits(NODE_URL, url) || node.urlOf(id) !== url) {
    return { isUnknown: true };
  }
  try {
    const { secret, ca } = node;
    const identity = await askNode(url, "identify", { secret, ca });
    return { failure: identity["id"] === id ? null : `another node answers at ${url}` };
  } catch (error) {
    if (error instanceof OneShotCallError) return { failure: error.message };
    throw error;
  }
}
