/**
 * The clients of a scenario, which send REST requests to real nodes. They draw their operations
 * like the simulator's clients, and record them in the same kind of history, with times in
 * microseconds since the run began.
 */
import { setTimeout as delay } from "node:timers/promises";
import { resolveOptions } from "../../lib/dynamo/requests/request_options.ts";
import type { Ring } from "../../lib/dynamo/ring/ring.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import {
  Clients,
  type PlannedOperation,
  PRELOADS_AT_ONCE,
} from "../../lib/simulation/workload/clients.ts";
import { History, type Operation } from "../../lib/simulation/workload/history.ts";
import { outcomeOf, type RequestKind, type RequestSender, type SeenContext } from "./requests.ts";
import { bytesOf } from "../../lib/simulation/workload/workload_plan.ts";
import { DURATION_MS_MAX } from "../../lib/faults/faults.ts";

/** The last causal context that a client has received for a key. */
interface Seen {
  readonly token: string;
  /** The ids of the write operations that the context covers. */
  readonly sources: readonly number[];
  /** The id of the operation that returned the context. */
  readonly from: number;
}

interface ScenarioClientsOptions {
  readonly scenario: Scenario;
  /** Provides the current ring, from which the clients choose nodes. */
  readonly world: { readonly ring: Ring };
  readonly sender: RequestSender;
  /** Returns the time since the run began, in microseconds. */
  readonly nowUs: () => number;
  /** Called after the preload, even an empty one. The load starts when its promise resolves. */
  readonly afterPreload?: () => Promise<void>;
}

export class ScenarioClients {
  readonly history: History;
  readonly keys = new Set<string>();
  /**
   * The number of `list` operations that were not sent. Their checker needs to know which replicas
   * answered, and the REST API does not say.
   */
  listingsSkipped = 0;
  private readonly drawing: Clients;
  private readonly seen: Map<string, Seen>[];
  /**
   * The number of updates whose read is in progress. Their puts are still to come, and count
   * against the limit of operations.
   */
  private putsToCome = 0;
  private over = false;
  /**
   * Aborted when the workload's last operation has begun, to wake the clients that are still
   * waiting for their next turn.
   */
  private readonly allBegun = new AbortController();
  /**
   * The contexts that recorded operations have returned, keyed by each operation's `atUs`, for
   * later writes that refer to them.
   */
  private readonly returned = new Map<number, Seen>();

  constructor(private readonly options: ScenarioClientsOptions) {
    const { workload } = options.scenario;
    this.history = new History(workload.valueBytes);
    this.drawing = new Clients(options.scenario);
    this.seen = Array.from({ length: workload.clients }, () => new Map());
  }

  /** Runs the workload. After `signal` aborts, no operation starts, and those in progress are completed. */
  async run(signal: AbortSignal): Promise<void> {
    const { scenario: { workload }, afterPreload } = this.options;
    this.over = signal.aborted;
    signal.addEventListener("abort", () => this.over = true, { once: true });
    if (workload.kind === "script") {
      await afterPreload?.();
      await Promise.all(workload.operations.map(async (planned) => {
        await this.until(planned.atUs, signal);
        if (!this.over) await this.carryOut(planned.client, planned);
      }));
      return;
    }
    this.history.measuredFrom = Infinity;
    await Promise.all(Array.from({ length: PRELOADS_AT_ONCE }, () => this.preload()));
    await afterPreload?.();
    const fromUs = this.drawing.beginLoad(this.history, this.options.nowUs());
    const ended = AbortSignal.any([signal, this.allBegun.signal]);
    await Promise.all(
      Array.from({ length: workload.clients }, (_, client) => this.loop(client, fromUs, ended)),
    );
  }

  private async preload(): Promise<void> {
    const { world, nowUs } = this.options;
    while (!this.over) {
      const put = this.drawing.preload(world, nowUs());
      if (put === null) return;
      await this.carryOut(0, put);
    }
  }

  private async loop(client: number, fromUs: number, signal: AbortSignal): Promise<void> {
    const { options: { world, nowUs }, drawing } = this;
    const begun: Promise<void>[] = [];
    // An open loop schedules from the previous due time and not from now, or each late timer would
    // lower its rate.
    for (let dueUs = fromUs;; dueUs = drawing.isOpenLoop ? dueUs : nowUs()) {
      dueUs += drawing.thinkUs(client, dueUs);
      if (dueUs === Infinity) break;
      await this.until(dueUs, signal);
      // A timer may fire a little early, and a turn at the very end of a timed load is not taken.
      if (this.over || !this.hasRoomFor(1, Math.max(dueUs, nowUs()))) break;
      const done = this.carryOut(client, drawing.draw(world, client, nowUs(), this.hasRoomFor(2)));
      if (!this.drawing.hasRoomFor(1, this.history, nowUs())) this.allBegun.abort();
      if (drawing.isOpenLoop) begun.push(done);
      else await done;
    }
    await Promise.all(begun);
  }

  private hasRoomFor(operations: number, atUs: number = this.options.nowUs()): boolean {
    return this.drawing.hasRoomFor(this.putsToCome + operations, this.history, atUs);
  }

  private async carryOut(client: number, planned: PlannedOperation): Promise<void> {
    const { act, key } = planned;
    if (act === "list") {
      this.listingsSkipped++;
      return;
    }
    this.keys.add(key);
    const isUpdate = act === "update";
    if (!isUpdate && act !== "get") {
      const sendsContext = act === "put-with-context" || act === "delete";
      const seen = sendsContext ? this.contextFor(client, planned) : undefined;
      await this.send(client, planned, act.startsWith("delete") ? "delete" : "put", seen);
      return;
    }
    if (isUpdate) this.putsToCome++;
    const read = await this.send(client, planned, "get", undefined);
    if (!isUpdate) return;
    this.putsToCome--;
    if ((read.outcome === "ok" || planned.putsAnyway) && !this.over) {
      const hasSeen = read.seen !== null || read.outcome !== "ok";
      const context = hasSeen ? this.seen[this.drawing.keeperOf(client)]?.get(key) : undefined;
      await this.send(client, { ...planned, node: read.node }, "put", context);
    }
  }

  /** Returns the context that a write sends: that of the operation it names, or the client's last. */
  private contextFor(client: number, { key, contextOf }: PlannedOperation): Seen | undefined {
    if (contextOf !== undefined) return this.returned.get(contextOf);
    return this.seen[this.drawing.keeperOf(client)]?.get(key);
  }

  private async send(
    client: number,
    planned: PlannedOperation & { readonly atUs?: number },
    kind: RequestKind,
    context: Seen | undefined,
  ): Promise<Pick<Operation, "outcome" | "node"> & { readonly seen: SeenContext | null }> {
    const { scenario, sender, nowUs } = this.options;
    const { act, key, node, options: given, atUs, waitMs, repeats } = planned;
    const blind = kind === "delete" && context === undefined;
    const operation = this.history.begin({
      client,
      act,
      kind,
      key,
      node,
      options: resolveOptions(given, scenario.config, blind),
      startedAt: nowUs(),
      bytes: bytesOf(planned),
      repeats,
      parents: context?.sources ?? [],
      contextFrom: context?.from ?? 0,
      blind,
      healing: false,
    });
    const patienceMs = operation.options.timeoutMs + scenario.workload.graceMs;
    const value = operation.value === null ? undefined : Uint8Array.fromBase64(operation.value);
    const request = { kind, key, node, options: given, value, token: context?.token };
    const answer = await sender.send(request, patienceMs);
    const { end, seen } = outcomeOf(operation, answer, this.history);
    const ended = this.history.end(operation.id, { endedAt: nowUs(), ...end });
    const again = this.drawing.failOver(ended, planned, this.history);
    if (again !== null && !this.over) return await this.send(client, again, kind, context);
    this.drawing.ended(ended);
    if (seen !== null) {
      this.seen[this.drawing.keeperOf(client)]?.set(key, { ...seen, from: operation.id });
    }
    if (seen !== null && atUs !== undefined && waitMs !== undefined) {
      this.returned.set(atUs, { ...seen, from: operation.id });
    }
    const readBack = this.over || this.history.isPreloading
      ? null
      : this.drawing.readBack(this.options.world, ended);
    if (readBack !== null && this.hasRoomFor(1)) await this.carryOut(client, readBack);
    return { outcome: end.outcome, node, seen };
  }

  /** Resolves at the time `atUs` of the run, or when `signal` aborts. */
  private until(atUs: number, signal: AbortSignal): Promise<void> {
    const ms = (atUs - this.options.nowUs()) / 1_000;
    // No timer is needed without a pause: awaiting the promise already lets the other clients run.
    if (ms <= 0 || signal.aborted) return Promise.resolve();
    return delay(Math.min(ms, DURATION_MS_MAX), undefined, { signal }).catch(() => {});
  }
}
