/**
 * Keeps the addresses of a node's peers in a small file beside its store. If the store is damaged,
 * only this file says whom to ask whether the node can be refilled. A node without a cluster also
 * records the members that have called it, and a node without peers records another cluster's claim
 * on it. The file is optional: a node works without it.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { fits } from "../codec/guards.ts";
import { ID } from "../codec/record_guards.ts";
import { NODE_URL } from "../rpc/membership_guards.ts";
import { isFile } from "../storage/disk/kv_file.ts";

/** A member that has called a node without a cluster. `url` is absent if it named no valid one. */
export interface Caller {
  readonly id: NodeId;
  readonly url?: string;
}

/**
 * Another cluster's claim on this node. `claimant` is the URL of the member that made it, and `url`
 * was this node's own URL at the time.
 */
export interface NotedClaim {
  readonly claimant: string;
  readonly url: string;
}

interface KnownPeers {
  readonly id?: NodeId;
  readonly urls: readonly string[];
  /**
   * True if another node founded the cluster. This node must then not found one when its store is
   * empty.
   */
  readonly hasJoined?: boolean;
  readonly callers?: readonly Caller[];
  readonly claim?: NotedClaim | undefined;
}

export class KnownPeersFile {
  readonly path: string | null;
  private written = "";

  constructor(kv: string) {
    this.path = isFile(kv) ? `${kv}.peers` : null;
  }

  read(): KnownPeers {
    try {
      this.written = this.path === null ? "" : Deno.readTextFileSync(this.path);
      const { id, urls, hasJoined, callers = [], claim } = JSON.parse(this.written);
      const isValid = fits(ID, id) && urls.every((url: unknown) => fits(NODE_URL, url)) &&
        callers.every(isCaller);
      if (!isValid) return { urls: [] };
      return { id, urls, hasJoined, callers, ...fits(NODE_URL, claim?.claimant) && { claim } };
    } catch {
      return { urls: [] };
    }
  }

  write(peers: KnownPeers & { readonly id: NodeId }): void {
    const text = `${JSON.stringify(peers)}\n`;
    const isNeedless = this.written === "" && peers.urls.length === 0 && !peers.callers &&
      !peers.claim;
    if (this.path === null || text === this.written || isNeedless) return;
    try {
      Deno.writeTextFileSync(`${this.path}.draft`, text);
      Deno.renameSync(`${this.path}.draft`, this.path);
      this.written = text;
    } catch {
      // The disk may be full. The next change of the membership tries again.
    }
  }
}

function isCaller({ id, url }: Caller): boolean {
  return fits(ID, id) && (url === undefined || fits(NODE_URL, url));
}
