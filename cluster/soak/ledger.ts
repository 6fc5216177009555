/**
 * The clients' record of their writes and the outcomes, which is compared with the disks
 * afterwards. Each value is a set that only grows, and each write adds one unique element. So a
 * lost write shows as a missing element, while the element of a superseded write lives on in the
 * value that replaced it.
 */
import type { PutResult } from "../../lib/client/client.ts";

export interface Acknowledged {
  readonly key: string;
  readonly element: string;
  /**
   * The node that coordinated the write. `acks` lists the nodes that had the write on disk, and
   * `hints` the stand-ins among them.
   */
  readonly coordinator: string;
  readonly acks: readonly string[];
  readonly hints: readonly { readonly holder: string; readonly for: string }[];
  /** The time of the acknowledgement, in milliseconds since the load began. */
  readonly atMs: number;
}

export interface OperationCounts {
  gets: number;
  getsFailed: number;
  puts: number;
  acknowledged: number;
  failed: number;
  indeterminate: number;
}

export function newCounts(): OperationCounts {
  return { gets: 0, getsFailed: 0, puts: 0, acknowledged: 0, failed: 0, indeterminate: 0 };
}

/** The result of comparing a key's stored elements with the ledger. */
interface Findings {
  readonly lost: Acknowledged[];
  /** The elements of writes that were refused, but are stored anyway. */
  readonly surfaced: string[];
  /** The stored elements that no client wrote to this key. */
  readonly strangers: string[];
}

export class Ledger {
  /**
   * The outcome of each write, by key and element. It is null while the write is in flight, or if
   * its outcome is unknown.
   */
  private readonly keys = new Map<string, Map<string, Acknowledged | "failed" | null>>();
  private readonly startedMs = performance.now();

  constructor(readonly counts: OperationCounts = newCounts()) {}

  noteGet(ok: boolean): void {
    this.counts.gets++;
    if (!ok) this.counts.getsFailed++;
  }

  /**
   * Records a new write. Call this before sending the write, which may take effect from then on.
   */
  begin(key: string, element: string): void {
    this.counts.puts++;
    this.keys.getOrInsertComputed(key, () => new Map()).set(element, null);
  }

  end(key: string, element: string, result: PutResult): void {
    const elements = this.keys.get(key);
    if (result.outcome === "ok") {
      this.counts.acknowledged++;
      const { coordinator, acks, hints } = result;
      const atMs = Math.round(performance.now() - this.startedMs);
      elements?.set(element, { key, element, coordinator, acks, hints, atMs });
    } else {
      this.counts[result.outcome]++;
      if (result.outcome === "failed") elements?.set(element, "failed");
    }
  }

  /** The keys with at least one attempted write. */
  get written(): string[] {
    return [...this.keys.keys()];
  }

  compare(key: string, found: ReadonlySet<string>): Findings {
    const elements = this.keys.get(key) ?? new Map<string, Acknowledged | "failed" | null>();
    const lost: Acknowledged[] = [];
    const surfaced: string[] = [];
    for (const [element, end] of elements) {
      if (end === "failed" && found.has(element)) surfaced.push(element);
      if (end !== null && end !== "failed" && !found.has(element)) lost.push(end);
    }
    return { lost, surfaced, strangers: [...found].filter((element) => !elements.has(element)) };
  }
}

/** Encodes a set as the text that is stored as a value. {@link setOfText} is the inverse. */
export function textOfSet(elements: ReadonlySet<string>): string {
  return [...elements].toSorted().join(" ");
}

export function setOfText(text: string): Set<string> {
  return new Set(text.split(" ").filter((element) => element !== ""));
}
