/**
 * Helps to check an operator's act with single requests through one chosen node, on keys that the
 * load does not use. The soak's own clients would hide a wrong answer, because they try other
 * nodes.
 */
import {
  clientWithoutRetries,
  type DynamoClient,
  type GetResult,
  type PutResult,
} from "../../lib/client/client.ts";
import type { ClusterView } from "../client/cluster_view.ts";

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

  constructor(private readonly view: ClusterView, private readonly patienceMs: number) {}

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
}

export function clientOf({ url }: Reachable): DynamoClient {
  return clientWithoutRetries({ nodes: [url], timeoutMs: CLIENT_TIMEOUT_MS });
}

/** Returns the code and message of a failed request, or null if the request succeeded. */
export function errorOf(result: GetResult | PutResult): string | null {
  return result.outcome === "ok" ? null : `${result.error.code}: ${result.error.message}`;
}
