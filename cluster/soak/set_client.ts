/**
 * One client of the soak. It reads a key, adds its own element to the union of the siblings, and
 * writes the set back with the context that it read. When it cannot read, it writes without a
 * context, because Dynamo is always writeable; the next reader merges the siblings. Adding an
 * element twice does no harm, so a write is repeated if its coordinator dies before answering.
 *
 * Unlike the load tool's clients, this client records the outcome of each write in the ledger,
 * which is later compared with the disks.
 */
import { clientWithoutRetries, type ContextToken } from "../../lib/client/client.ts";
import type { HistoryWriter } from "../../lib/simulation/workload/history_file.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { forEachConcurrently } from "../client/convergence.ts";
import { type Caller, CLIENT_TIMEOUT_MS } from "./caller.ts";
import { type Ledger, setOfText, textOfSet } from "./ledger.ts";

/**
 * How long a client waits after a put that was not acknowledged, so that it does not flood the
 * remaining nodes.
 */
const RETRY_DELAY_MS = 100;
/**
 * A key whose set has this many elements is no longer written, or values would grow with the
 * duration of the soak.
 */
const ELEMENTS_MAX = 1_000;

/**
 * The keys that the soak's clients write. Each has a fixed index, and is replaced by a new key when
 * its set is full.
 */
export class SetKeys {
  private readonly generations: number[];

  constructor(private readonly name: string, count: number) {
    this.generations = Array.from({ length: count }, () => 0);
  }

  at(index: number): string {
    const generation = this.generations[index] ?? 0;
    return `${this.name}-${index}${generation === 0 ? "" : `.${generation}`}`;
  }

  random(random: SeededRandom): { readonly key: string; readonly index: number } {
    const index = Math.floor(random.float() * this.generations.length);
    return { key: this.at(index), index };
  }

  /** Replaces a key whose set is full with a new key at the same index. */
  retire(key: string, index: number): void {
    if (key === this.at(index)) this.generations[index] = (this.generations[index] ?? 0) + 1;
  }
}

interface SetClientOptions {
  readonly index: number;
  readonly keys: SetKeys;
  readonly ledger: Ledger;
  readonly random: SeededRandom;
  readonly caller: Caller;
  readonly history: SoakHistory | null;
}

/** The destination of `--history`, where the clients record their operations. */
export interface SoakHistory {
  readonly writer: HistoryWriter;
  /** The time at which the soak began, as `performance.now()` in microseconds. */
  readonly startedUs: number;
}

const TYPES = { ok: "ok", failed: "fail", indeterminate: "info" } as const;

export class SetClient {
  private written = 0;

  constructor(private readonly options: SetClientOptions) {}

  /** Runs operations one by one until `signal` is aborted, and completes the last one. */
  async run(signal: AbortSignal): Promise<void> {
    const { keys, random } = this.options;
    while (!signal.aborted) {
      const { key, index } = keys.random(random);
      const { size, acknowledged } = await this.add(key);
      if (size >= ELEMENTS_MAX) keys.retire(key, index);
      if (!acknowledged) await new Promise((resolve) => setTimeout(resolve, RETRY_DELAY_MS));
    }
  }

  private async add(key: string): Promise<{ size: number; acknowledged: boolean }> {
    const { ledger, index, caller } = this.options;
    const { elements, context, line } = await this.read(key);
    const element = `${index}.${++this.written}`;
    elements.add(element);
    ledger.begin(key, element);
    const value = textOfSet(elements);
    const recorded = this.begin("write", key, value, line);
    const options = { context, isIdempotent: true };
    const result = await caller.request("puts", (client) => client.put(key, value, options));
    ledger.end(key, element, result);
    recorded({
      type: TYPES[result.outcome],
      values: null,
      ...("error" in result
        ? { error: result.error.code }
        : { coordinator: result.coordinator, acks: result.acks }),
    });
    return { size: elements.size, acknowledged: result.outcome === "ok" };
  }

  private async read(key: string): Promise<{
    readonly elements: Set<string>;
    readonly context: ContextToken | null;
    /**
     * The number of the history's line with this read's result; null without a history or a
     * context.
     */
    readonly line: number | null;
  }> {
    const recorded = this.begin("read", key, null, null);
    const read = await this.options.caller.request("gets", (client) => client.get(key));
    this.options.ledger.noteGet(read.outcome === "ok");
    if (read.outcome !== "ok") {
      recorded({ type: "fail", values: null, error: read.error.code });
      return { elements: new Set(), context: null, line: null };
    }
    const siblings = read.found === false ? [] : read.siblings;
    const values = siblings.map(({ value }) => new TextDecoder().decode(value));
    const line = recorded({ type: "ok", values });
    const elements = new Set(values.flatMap((value) => [...setOfText(value)]));
    return { elements, context: read.context, line: read.context === null ? null : line };
  }

  /**
   * Records in the history that an operation begins. Returns a function that records the
   * operation's end, and that returns the number of that line.
   */
  private begin(
    f: "read" | "write",
    key: string,
    value: string | null,
    context: number | null,
  ): (completion: Parameters<HistoryWriter["complete"]>[2]) => number | null {
    const { history, index: client } = this.options;
    if (history === null) return () => null;
    const nowUs = () => performance.now() * 1_000 - history.startedUs;
    const open = history.writer.invoke(nowUs(), { f, key, value, client, context });
    return (completion) => history.writer.complete(nowUs(), open, completion);
  }
}

/** Deletes the keys of a finished round. A failed delete is ignored, as the key does no harm. */
export async function removeKeys(nodes: readonly string[], keys: readonly string[]): Promise<void> {
  const client = clientWithoutRetries({ nodes, timeoutMs: CLIENT_TIMEOUT_MS });
  await forEachConcurrently(keys, (key) => client.delete(key));
}
