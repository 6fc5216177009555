/** For tests: Deno KV with commits that fail in every way that a disk or a KV Connect service can. */
import type { SeededRandom } from "../../../lib/random/seeded.ts";
import { MARK_KEY } from "../log/commit_mark.ts";
import { openDenoKv } from "../disk/database_path.ts";

const FAULTS = [
  /** With "full" and "failed", the commit throws and writes nothing. */
  "full",
  "failed",
  /** The commit happens, and its answer is lost. */
  "lost-answer",
  /** The commit happens, its answer is lost, and the next read of the commit mark fails too. */
  "indeterminate",
  /** The commit throws, but its request is only delayed, and arrives just before a later commit. */
  "late",
  /** The commit may or may not happen, and every later call fails until the next opening. */
  "crash",
] as const;

export class UnreliableDatabase {
  /** The probability that a commit gets a fault. */
  rate = 0;
  hasCrashed = false;
  readonly faults = new Set<string>();
  #kv: Deno.Kv | null = null;
  #isMarkAway = false;
  #deck: typeof FAULTS[number][] = [];
  #held: (() => Promise<unknown>)[] = [];

  constructor(readonly random: SeededRandom) {}

  /** The underlying database, for access without injected faults. */
  get kv(): Deno.Kv {
    return this.#kv as Deno.Kv;
  }

  readonly openKv = async (path: string): Promise<Deno.Kv> => {
    const kv = this.#kv = await openDenoKv(path);
    this.hasCrashed = this.#isMarkAway = false;
    this.#held = [];
    const get = async (key: Deno.KvKey) => {
      const isAway = key === MARK_KEY && this.#isMarkAway;
      if (isAway) this.#isMarkAway = false;
      if (isAway || this.hasCrashed) throw new Error("connection reset");
      return await kv.get(key);
    };
    const atomic = () => {
      const operation = kv.atomic();
      const commit = operation.commit.bind(operation);
      return Object.assign(operation, { commit: () => this.#commit(commit) });
    };
    return new Proxy(kv, {
      get: (_, name) => {
        if (name === "get") return get;
        if (name === "atomic") return atomic;
        return Reflect.get(kv, name)?.bind(kv);
      },
    });
  };

  heal(): void {
    this.rate = 0;
    this.#isMarkAway = false;
  }

  async #commit(commit: () => Promise<unknown>): Promise<unknown> {
    if (this.hasCrashed) throw new Error("connection reset");
    if (this.random.float() < 0.5) await this.#held.shift()?.();
    if (this.random.float() >= this.rate) return await commit();
    // Faults are drawn without replacement, so that even a short run gets every kind.
    if (this.#deck.length === 0) this.#deck = [...FAULTS];
    const [fault = "failed"] = this.#deck.splice(this.random.uint32() % this.#deck.length, 1);
    this.faults.add(fault);
    if (fault === "full") throw new Error("database or disk is full");
    if (fault === "late") this.#held.push(commit);
    if (fault === "lost-answer" || fault === "indeterminate") await commit();
    if (fault === "crash" && this.random.float() < 0.5) await commit();
    this.#isMarkAway = fault === "indeterminate";
    this.hasCrashed = fault === "crash";
    throw new Error("connection reset");
  }
}
