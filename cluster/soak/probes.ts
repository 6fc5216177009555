/**
 * The checks that the operators' acts in `operator.ts` share. They send single requests through one
 * chosen node, on keys that the load does not use. The soak's own clients would hide a wrong
 * answer, because they try other nodes.
 */
import {
  clientWithoutRetries,
  type DynamoClient,
  type GetResult,
  type PutResult,
} from "../../lib/client/client.ts";
import type { ClusterView } from "../client/cluster_view.ts";
import { forEachConcurrently } from "../client/convergence.ts";
import { untilRedundant } from "./disks.ts";
import type { HandStartedCluster } from "./hand_started_cluster.ts";
import type { HandStartedNode } from "./hand_started_node.ts";

/** Thrown if a check of an operator's act fails. The message says what was observed. */
export class CheckFailure extends Error {
  override name = "CheckFailure";
}

const POLL_MS = 100;
const CLIENT_TIMEOUT_MS = 10_000;

interface Reachable {
  readonly url: string;
}

export class Probes {
  private count = 0;

  constructor(
    private readonly cluster: HandStartedCluster,
    private readonly view: ClusterView,
    private readonly patienceMs: number,
  ) {}

  /** Returns `count` unused keys of which `owner` is a primary. */
  async newKeys(owner: string, count: number): Promise<string[]> {
    const keys: string[] = [];
    await this.until(async () => {
      for (let tries = 0; tries < 100 && keys.length < count; tries++) {
        const key = `probe-${++this.count}`;
        if ((await this.view.primaries(key)).includes(owner)) keys.push(key);
      }
      return keys.length === count ? null : `${owner} owns only ${keys.length} of the keys tried`;
    });
    return keys;
  }

  /**
   * Polls until `whyNot` returns null. After the time limit, throws {@link CheckFailure} with the
   * last reason that it returned.
   */
  async until(whyNot: () => Promise<string | null>): Promise<void> {
    const deadlineMs = performance.now() + this.patienceMs;
    for (;;) {
      const why = await whyNot();
      if (why === null) return;
      if (performance.now() > deadlineMs) {
        throw new CheckFailure(`after ${this.patienceMs / 1_000} s, ${why}`);
      }
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }

  /**
   * Waits until every member has the node's current address, and a put through each member reaches
   * all owners, including this node.
   */
  async requireMember(node: HandStartedNode): Promise<void> {
    const { cluster } = this;
    for (const through of this.members) {
      await this.until(async () => {
        const { members } = await cluster.client.ask(through, "GET /status");
        const url = members.find(({ id }) => id === node.id)?.url;
        if (url !== node.url) return `${through.id} has ${node.id} at ${url}, not at ${node.url}`;
        const [key = ""] = await this.newKeys(node.id, 1);
        const error = errorOf(await clientOf(through).put(key, "", this.toAll));
        if (error !== null) return `a put through ${through.id} to all owners fails: ${error}`;
        const isStored = await this.view.record(node.id, key) !== null;
        return isStored ? null : `${node.id} lacks a put that all owners have acknowledged`;
      });
    }
  }

  /** Waits until all owners have all acknowledged writes, or throws {@link CheckFailure}. */
  async requireRedundant(): Promise<void> {
    const { view, patienceMs } = this;
    if (await untilRedundant(view, patienceMs, new AbortController().signal)) return;
    throw new CheckFailure(`after ${patienceMs / 1_000} s, not all owners have all their writes`);
  }

  /**
   * Returns a message that names a member which stores some of the keys, or null if no member has a
   * record of any.
   */
  async whyNotAbsent(keys: readonly string[], what: string): Promise<string | null> {
    for (const { id } of this.members) {
      const records = await forEachConcurrently(keys, (key) => this.view.record(id, key));
      const found = records.filter((record) => record !== null).length;
      if (found > 0) return `${id} stores ${found} of the ${keys.length} ${what}`;
    }
    return null;
  }

  /**
   * Writes the keys that a check needs. A failed write is retried, since a node may still believe
   * that another is down. Throws {@link CheckFailure} after the time limit.
   */
  async writeAll(
    keys: readonly string[],
    write: (key: string) => Promise<GetResult | PutResult>,
  ): Promise<void> {
    await forEachConcurrently(keys, (key) =>
      this.until(async () => {
        const error = errorOf(await write(key));
        return error === null ? null : `'${key}' cannot be written: ${error}`;
      }));
  }

  /** The request options that make a write wait for all owners of its key. */
  get toAll(): { readonly w: number; readonly sloppy: false } {
    const { n } = this.cluster.initialConfig.config;
    return { w: Math.min(n, this.members.length), sloppy: false };
  }

  get members(): HandStartedNode[] {
    const { cluster } = this;
    return cluster.nodes.map(({ id }) => cluster.member(id));
  }
}

export function clientOf({ url }: Reachable): DynamoClient {
  return clientWithoutRetries({ nodes: [url], timeoutMs: CLIENT_TIMEOUT_MS });
}

/** Returns the code and message of a failed request, or null if the request succeeded. */
export function errorOf(result: GetResult | PutResult): string | null {
  return result.outcome === "ok" ? null : `${result.error.code}: ${result.error.message}`;
}
