/** Brings the calls of the soak's clients to the current nodes, alone or in batches, and counts them. */
import { setTimeout as delay } from "node:timers/promises";
import { clientWithoutRetries, type DynamoClient } from "../../lib/client/client.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import type { Availability, ClientMeter, Result } from "./availability.ts";

/** For all attempts of an operation. The nodes give up after 2 s, so that there is time for others. */
export const CLIENT_TIMEOUT_MS = 10_000;
/** The client library sends only calls of the same moment together, so they are made to wait for one. */
const GATHER_MS = 5;

interface CallerOptions {
  /** The current URLs of the nodes. */
  readonly nodes: () => readonly string[];
  readonly random: SeededRandom;
  readonly meter: Pick<ClientMeter, "fetch" | "request">;
  /** Whether several clients share the caller, and their calls go in batches. */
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
      await (this.gathered ??= delay(GATHER_MS).then(() => void (this.gathered = null)));
    }
    return await meter.request(kind, () => call(this.client));
  }

  /** Nodes come and go, and a client keeps those that it was given. */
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
