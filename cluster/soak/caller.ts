/**
 * Sends the calls of the soak's clients to the current nodes, singly or in batches, and counts them
 * for availability.
 */
import { setTimeout as delay } from "node:timers/promises";
import { clientWithoutRetries, type DynamoClient } from "../../lib/client/client.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import type { Availability, ClientMeter, Result } from "./availability.ts";

/**
 * The client's timeout for all attempts of an operation together. By default a node gives up after
 * 2 s, which leaves time to try others.
 */
export const CLIENT_TIMEOUT_MS = 10_000;
/**
 * Calls to be batched wait for a shared timer of this length, as the client library batches only
 * calls made at the same moment.
 */
const GATHER_MS = 5;

interface CallerOptions {
  /** Returns the current URLs of the nodes. */
  readonly nodes: () => readonly string[];
  readonly random: SeededRandom;
  readonly meter: Pick<ClientMeter, "fetch" | "request">;
  /** True if several clients share this caller, and their calls are sent in batches. */
  readonly multiplex: boolean;
}

export class Caller {
  private current: { readonly nodes: string; readonly client: DynamoClient } | null = null;
  private gathered: Promise<void> | null = null;

  constructor(private readonly options: CallerOptions) {}

  async request<T extends Result>(
    kind: keyof Availability,
    call: (client: DynamoClient) => Promise<T>,
  ): Promise<T> {
    const { meter, multiplex } = this.options;
    if (multiplex) {
      this.gathered ??= delay(GATHER_MS).then(() => {
        this.gathered = null;
      });
      await this.gathered;
    }
    return await meter.request(kind, () => call(this.client));
  }

  /**
   * The client for the current nodes. It is rebuilt when nodes join or leave, as a `DynamoClient`
   * keeps the list that it was given.
   */
  private get client(): DynamoClient {
    const { meter: { fetch }, random, multiplex } = this.options;
    const nodes = this.options.nodes();
    if (this.current?.nodes !== nodes.join()) {
      const options = { nodes, fetch, random, multiplex, timeoutMs: CLIENT_TIMEOUT_MS };
      this.current = { nodes: nodes.join(), client: clientWithoutRetries(options) };
    }
    return this.current.client;
  }
}
