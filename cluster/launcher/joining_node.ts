/**
 * Manages the process of a node that is about to join. The node must run before its join can be
 * planned, because the planning member calls it. Until the plan is committed, the node is not a
 * member and stores nothing. If no plan is committed in time, the node is discarded.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { SupervisedNode } from "./supervised_node.ts";

/** How long a joining node waits for the commit of its plan. */
const PLAN_LIFETIME_MS = 120_000;

/** The part of a `ChangingCluster` that creates and removes a joining node's process. */
interface JoiningNodeFactory {
  createJoiningNode(taken: readonly NodeId[]): Promise<SupervisedNode>;
  discardJoiningNode(node: SupervisedNode): Promise<void>;
}

export class JoiningNode {
  private node: SupervisedNode | null = null;
  private expiry: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly factory: JoiningNodeFactory,
    private readonly closing: AbortSignal,
    /** Called if no plan is committed within `PLAN_LIFETIME_MS`. */
    private readonly onExpired: () => void,
  ) {
    closing.addEventListener("abort", () => clearTimeout(this.expiry), { once: true });
  }

  /**
   * Starts a node that can join, and returns it. A waiting node is reused if it still runs and its
   * id is not `taken`.
   */
  async start(taken: readonly NodeId[]): Promise<SupervisedNode> {
    clearTimeout(this.expiry);
    this.closing.throwIfAborted();
    this.expiry = setTimeout(this.onExpired, PLAN_LIFETIME_MS);
    const { process } = this.node ?? {};
    if (this.node !== null && process?.state === "running" && !taken.includes(process.id)) {
      return this.node;
    }
    await this.end();
    this.closing.throwIfAborted();
    const node = await this.factory.createJoiningNode(taken);
    this.node = node;
    try {
      await node.begin();
    } catch (error) {
      await this.discard();
      throw error;
    }
    return node;
  }

  /** Hands the node over after it has joined, so that `discard` does not end it. */
  release(node: SupervisedNode): SupervisedNode {
    this.node = null;
    return node;
  }

  /** Ends the waiting node and removes its data. Does nothing if no node is waiting. */
  async discard(): Promise<void> {
    clearTimeout(this.expiry);
    await this.end();
  }

  private async end(): Promise<void> {
    const { node } = this;
    this.node = null;
    if (node !== null) await this.factory.discardJoiningNode(node);
  }
}
