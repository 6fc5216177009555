/** Sends the operations of a load to this store with the client library, as an application would. */
import { clientWithoutRetries, type GetResult, type RequestError } from "../client/client.ts";
import type { Fetch } from "../client/http.ts";
import { baseOfChange } from "../client/results.ts";
import type { RequestOutcome } from "../experiments/workload/tally.ts";
import { modified, textOfValue } from "../experiments/workload/values.ts";
import type { EndedOperation } from "../experiments/workload/wall_clock_load.ts";
import { withoutRedirects } from "./http_sender.ts";
import type { SendOperation, SiblingOperations } from "./sender.ts";

interface StoreOptions {
  /** The URLs of the nodes, which get requests in round-robin order. */
  readonly nodes: readonly string[];
  /**
   * How the client picks a node: `any` takes the next one, and `partition-aware` an owner of the
   * key.
   */
  readonly routing: "any" | "partition-aware";
  /**
   * The R of the load's gets; `w` is the W of its puts. If undefined, the cluster's default
   * applies.
   */
  readonly r?: number | undefined;
  readonly w?: number | undefined;
  readonly timeoutMs?: number | undefined;
  readonly token?: string | undefined;
  readonly multiplex?: boolean;
  readonly fetch?: Fetch;
}

/**
 * The most keys whose context the client remembers. The limit bounds memory, as each context takes
 * a few hundred bytes.
 */
const CONTEXTS_MAX = 100_000;
const OK: EndedOperation = { outcome: "ok" };

export function storeSender(options: StoreOptions): SendOperation {
  const { nodes, routing, r, w, timeoutMs, token, multiplex = false } = options;
  const client = clientWithoutRetries({
    nodes,
    routing,
    multiplex,
    rememberContexts: CONTEXTS_MAX,
    token,
    fetch: withoutRedirects(options.fetch ?? fetch),
    ...(timeoutMs === undefined ? {} : { timeoutMs }),
  });
  const read = r === undefined ? {} : { r };
  const written = w === undefined ? {} : { w };
  const puts = new ConcurrentPuts((key) => client.get(key));
  const put = async (key: string, value: string | Uint8Array, context?: string | null) => {
    puts.started(key);
    const done = await client.put(
      key,
      value,
      context === undefined ? written : { ...written, context },
    );
    puts.ended(key);
    return done.outcome === "ok" ? OK : failure(done.outcome, done.error);
  };
  /**
   * Reads a key with the cluster's own R, because a smaller R of the load could overlook a sibling.
   * The load's R is used only if that read fails.
   */
  const readSiblings = async (key: string) => {
    const found = baseOfChange(await client.get(key));
    if (found.outcome === "ok" || r === undefined) return found;
    return baseOfChange(await client.get(key, read));
  };
  const siblings: SiblingOperations = {
    async replace(key, value) {
      const found = await readSiblings(key);
      if (found.outcome !== "ok") return failure("failed", found.error);
      return await put(key, value, found.context);
    },
    async merge(key) {
      const found = await readSiblings(key);
      if (found.outcome !== "ok") return failure("failed", found.error);
      if (found.found !== "siblings") return OK;
      return await put(key, valuesOf(found).at(-1) as Uint8Array, found.context);
    },
  };
  const send: SendOperation = async (operation, key, value) => {
    if (operation === "put" || operation === "insert") return await put(key, value);
    const got = await client.get(key, read);
    const found = operation === "get" ? got : baseOfChange(got);
    if (found.outcome !== "ok") return failure("failed", found.error);
    const values = valuesOf(found);
    const isAbsent = got.outcome === "ok" && got.found === false;
    const ended = isAbsent ? { ...OK, code: "absent" } : { ...OK, values };
    if (operation === "get") return ended;
    const changed = modified(values.map(textOfValue), textOfValue(value));
    const done = await put(key, changed, found.context);
    return done.outcome === "ok" ? ended : done;
  };
  return Object.assign(send, { siblings });
}

function valuesOf(found: GetResult & { readonly outcome: "ok" }): Uint8Array[] {
  return found.found === false ? [] : found.siblings.map(({ value }) => value);
}

function failure(outcome: RequestOutcome, { code, message }: RequestError): EndedOperation {
  return { outcome, code, message };
}

/**
 * Keeps siblings from piling up on keys with concurrent puts. Two concurrent puts of a key create
 * two siblings, and the context of neither covers the other. On a hot key, siblings would
 * accumulate until the store refuses a put, as in a shopping cart whose client never reads (Dynamo
 * paper, section 4.4). So after concurrent puts, the key is read outside the measurement, and its
 * next put carries the context of that read.
 */
class ConcurrentPuts {
  readonly #inFlight = new Map<string, { count: number; overlapped: boolean }>();
  readonly #reading = new Set<string>();

  constructor(private readonly read: (key: string) => Promise<unknown>) {}

  started(key: string): void {
    const puts = this.#inFlight.get(key);
    if (puts === undefined) this.#inFlight.set(key, { count: 1, overlapped: false });
    else {
      puts.count++;
      puts.overlapped = true;
    }
  }

  ended(key: string): void {
    const puts = this.#inFlight.get(key);
    if (puts === undefined) return;
    puts.count--;
    if (puts.count === 0) this.#inFlight.delete(key);
    if (!puts.overlapped || this.#reading.has(key)) return;
    this.#reading.add(key);
    void this.read(key).finally(() => this.#reading.delete(key));
  }
}
