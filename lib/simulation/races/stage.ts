/**
 * The building blocks with which a race is scripted. All times are in virtual ms from the start of
 * the run.
 */
import { ZERO } from "../../dynamo/ring/span.ts";
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import type { ClusterConfig } from "../../dynamo/types/config.ts";
import type { Guard } from "../../dynamo/types/guards.ts";
import type { Knobs } from "../../dynamo/types/knobs.ts";
import type { Fault, Held } from "../../faults/faults.ts";
import { US_PER_MS } from "../../faults/link_rules.ts";
import type { SeededRandom } from "../../random/seeded.ts";
import { integer } from "../scenario/swarm_faults.ts";
import type { Act, ScriptedOperation } from "../workload/workload_plan.ts";

export interface Race {
  /** The number of founders. They are named n1, n2 and so on. There is also one spare, s1. */
  readonly nodes: number;
  /**
   * The settings that differ from the default of races: long timeouts, strict quorums, N = 3 and R
   * = W = 2.
   */
  readonly config?: Partial<ClusterConfig>;
  /**
   * The knobs that are fixed instead of drawn, because with other values the race would not reach
   * its guard.
   */
  readonly knobs?: Partial<Knobs>;
  /** Further guards that the race triggers, besides the one that it is named after. */
  readonly also?: readonly Guard[];
  play(stage: Stage): void;
}

type Order = "join" | "leave" | "remove" | "restart" | "repair";

export const ONE_COPY = { n: 1, r: 1, w: 1 };

const KEYS = 8;
/** The requests of one call of `ask` begin at random times within this many ms. */
const SPREAD_MS = 10;

export class Stage {
  readonly faults: Fault[] = [];
  readonly operations: ScriptedOperation[] = [];
  /**
   * The keys of the race. They are drawn at random, so that each node's place among the owners
   * varies between runs.
   */
  readonly keys: readonly string[];

  constructor(private readonly random: SeededRandom) {
    const first = integer(random, 0, 1_000);
    this.keys = Array.from({ length: KEYS }, (_, i) => `k${first + i}`);
  }

  between(min: number, max: number): number {
    return integer(this.random, min, max);
  }

  /**
   * Schedules one request for each key at this node. Gets are preceded by a listing, which must
   * give the same answers.
   */
  ask(atMs: number, act: Act, node: string, options: RequestOptions = {}): void {
    if (act === "get") this.list(atMs, node);
    for (const key of this.keys) {
      const atUs = atMs * US_PER_MS + this.between(0, SPREAD_MS * US_PER_MS);
      this.operations.push({ atUs, client: 0, act, key, node, options });
    }
  }

  list(atMs: number, node: string): void {
    const all = { act: "list", key: "", page: { start: ZERO, limit: KEYS } } as const;
    this.operations.push({ atUs: atMs * US_PER_MS, client: 0, node, options: {}, ...all });
  }

  /**
   * Schedules a put of each key at n1, and makes the `lagging` node miss them, so that each put has
   * only W copies.
   */
  putWithout(atMs: number, lagging: string): void {
    this.faults.push({ kind: "loss", atMs, forMs: 80, to: [lagging], legs: ["W"], probability: 1 });
    this.ask(atMs, "put", "n1");
  }

  /**
   * Holds the first `count` matching messages or disk accesses until `untilMs`. `count` defaults to
   * the number of keys.
   */
  hold(atMs: number, untilMs: number, held: Held, count = KEYS): void {
    const fault = { kind: "hold", atMs, forMs: untilMs - atMs, ...held } as const;
    this.faults.push(...Array<Fault>(count).fill(fault));
  }

  order(atMs: number, kind: Order, node: string): void {
    this.faults.push({ kind, atMs, node });
  }

  crash(atMs: number, untilMs: number, node: string): void {
    this.faults.push({ kind: "crash", atMs, node, downMs: untilMs - atMs });
  }

  cut(atMs: number, untilMs: number, ...groups: string[][]): void {
    this.faults.push({ kind: "partition", atMs, forMs: untilMs - atMs, groups, how: "refuse" });
  }

  wipe(atMs: number, node: string): void {
    this.faults.push({ kind: "wipe", atMs, node, downMs: 0 });
  }

  restore(atMs: number, node: string, backupAtMs: number): void {
    this.faults.push({ kind: "restore", atMs, node, agoMs: atMs - backupAtMs, downMs: 0 });
  }

  revert(atMs: number, node: string, snapshotAtMs: number): void {
    this.faults.push({ kind: "revert", atMs, node, agoMs: atMs - snapshotAtMs });
  }

  restoreAll(atMs: number, name: string, snapshotsAtMs: Record<string, number>): void {
    for (const [node, takenMs] of Object.entries(snapshotsAtMs)) {
      this.faults.push({ kind: "restore", atMs, node, agoMs: atMs - takenMs, downMs: 1, name });
    }
  }

  damage(atMs: number, node: string): void {
    this.faults.push({ kind: "disk-corrupt", atMs, node, records: KEYS });
  }
}
