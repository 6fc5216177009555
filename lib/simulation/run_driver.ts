/**
 * Drives a run through its three phases, after TigerBeetle's `vopr.zig`:
 *
 * 1. safety: clients send requests while faults occur;
 * 2. healing: all faults end, and requests in progress may finish;
 * 3. liveness: the owners of every key must become equal within a time limit (see `healing.ts`).
 */
import { resolveOptions } from "../dynamo/requests/request_options.ts";
import { Ring } from "../dynamo/ring/ring.ts";
import { IdTable } from "../dynamo/util/id_table.ts";
import { isRestless } from "./checkers/checker.ts";
import { acceptLoss } from "./cluster_view.ts";
import { US_PER_MS, usOf } from "./faults/link_rules.ts";
import {
  divergentKeys,
  hintsHeld,
  type Holding,
  holdingsOf,
  isKeyLost,
  KEYS_AT_ONCE,
  longPasts,
  tombstonesLeft,
  unreadableKeys,
} from "./healing.ts";
import { RunRecord } from "./record/run_record.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { operationsOf } from "./scenario/script.ts";
import {
  hasBacklog,
  hasLostMember,
  hasRequests,
  hasTimeFor,
  isBusy,
  unrest,
  unsettled,
} from "./unfinished.ts";
import { Clients, type PlannedOperation } from "./workload/clients.ts";
import {
  endOf,
  type Knowledge,
  knowledgeFrom,
  knowledgeFromRefusal,
  sendOperation,
} from "./workload/requests.ts";
import { History, type Operation, type OperationStart } from "./workload/history.ts";
import { type Act, bytesOf } from "./workload/workload_plan.ts";
import { switchOffStranded } from "./world/membership_orders.ts";
import type { ClientOutcome } from "./world/tasks.ts";
import type { World } from "./world/world.ts";
import type { Driver } from "./world/world.ts";
import { copyFields } from "./world/copy_fields.ts";

type Phase = "safety" | "healing" | "liveness" | "done";

/** The client number of the healing reads. */
const HEALER = -1;

/** A node remembers a forward for two timeouts, and its answer can take another one. */
const SETTLE_TIMEOUTS = 3;

/** The kinds of wake-ups; a token is `number * WAKES + kind`. */
const WAKES = 3;
const THINK = 0;
const GIVE_UP = 1;
const PHASE = 2;

const WAKE_NAMES = ["client", "patience", "phase"];

const NO_PARENTS: readonly number[] = [];

/** An operation in progress, with the context that it has sent, and the put that follows it. */
interface Pending {
  readonly planned: PlannedOperation;
  readonly known: Knowledge | undefined;
  readonly then: PlannedOperation | null;
}

export class RunDriver implements Driver {
  phase: Phase = "safety";
  history: History;
  record: RunRecord;
  /** When the owners of every key were found to be equal, in virtual µs; null if they never were. */
  convergedAt: number | null = null;
  /** The number of liveness rounds so far. */
  rounds = 0;
  healedAt = 0;
  /** The keys whose owners differ at the end of the run. */
  divergent: readonly string[] = [];
  /** The replicas of each key at the end of the safety phase. */
  holdingsAtHealing: (readonly Holding[])[] = [];
  /** How long requests in progress at the healing may take, in µs. */
  private settleUs = 0;
  clients: Clients;
  readonly keys = new Set<string>();
  /** Is told how each request of a client ends; null: without an answer. A clone has none. */
  onEnd: ((operation: Operation, outcome: ClientOutcome | null) => void) | null = null;
  private readonly pending = new IdTable<Pending>();
  /** Puts of updates whose reads are in progress. They count towards the workload's operations. */
  private putsToCome = 0;
  private scriptLeft: number;
  private toRead: string[] = [];
  /** The round whose end is scheduled. */
  private roundEnding = 0;
  private workAtRoundStart: readonly string[][] = [];

  constructor(private scenario: Scenario) {
    const { workload } = scenario;
    this.history = new History(workload.valueBytes);
    this.record = new RunRecord(
      this.history,
      [...scenario.nodes, ...scenario.spares].map(({ id }) => id),
    );
    this.clients = new Clients(scenario);
    this.scriptLeft = operationsOf(scenario).length;
  }

  clone(): RunDriver {
    const copy = new RunDriver(this.scenario);
    copyFields<RunDriver>(this, copy, ["record", "pending", "onEnd"]);
    copy.record = this.record.clone(copy.history);
    for (const [id, pending] of this.pending.entries()) copy.pending.set(id, pending);
    return copy;
  }

  /**
   * Goes on with another scenario, which must list the same acts up to `now` (virtual µs). The
   * simulation schedules the others.
   */
  continueWith(scenario: Scenario, now: number): void {
    this.scenario = scenario;
    this.scriptLeft = operationsOf(scenario).filter(({ atUs }) => atUs > now).length;
  }

  get witness(): RunRecord {
    return this.record;
  }

  begin(world: World): void {
    const { workload, faults, durationMs, config } = this.scenario;
    this.record.registers.initialRing = Ring.over(world.initialConfig.ring, config.n);
    world.scheduleActs({ faults, operations: operationsOf(this.scenario) });
    this.endSafetyAt(world, usOf(durationMs));
    if (workload.kind === "mix") {
      for (let client = 0; client < workload.clients; client++) this.think(world, client);
    }
    this.endSafetyWhenIdle(world);
  }

  endSafetyAt(world: World, atUs: number): void {
    world.wakeAt(atUs, PHASE);
  }

  woken(world: World, token: number): void {
    const number = Math.floor(token / WAKES);
    switch (token % WAKES) {
      case THINK:
        if (this.phase === "safety" && this.hasRoomFor(1)) {
          const planned = this.clients.draw(world, number, world.now);
          const isCut = planned.act === "update" && !this.hasRoomFor(2);
          this.startOperation(world, number, isCut ? { ...planned, act: "get" } : planned);
          if (this.clients.isOpenLoop) this.think(world, number);
        }
        break;
      case GIVE_UP:
        this.giveUp(world, number);
        break;
      case PHASE:
        this.advance(world, number);
        break;
    }
  }

  answered(world: World, token: number, outcome: ClientOutcome): void {
    this.end(world, token, outcome);
  }

  nameOfWake(token: number): string {
    return `${WAKE_NAMES[token % WAKES]} ${Math.floor(token / WAKES)}`;
  }

  // Operations ------------------------------------------------------------------------------------

  private think(world: World, client: number): void {
    world.wakeAt(world.now + this.clients.thinkUs(client, world.now), client * WAKES + THINK);
  }

  /** Whether the workload has this many operations left. */
  private hasRoomFor(operations: number): boolean {
    const { workload } = this.scenario;
    return workload.kind === "script" ||
      this.history.firstAttempts + this.putsToCome + operations <= workload.operations;
  }

  requested(world: World, index: number): void {
    const planned = operationsOf(this.scenario)[index];
    if (planned === undefined || this.phase !== "safety") return;
    this.scriptLeft--;
    this.startOperation(world, planned.client, planned);
  }

  private startOperation(world: World, client: number, planned: PlannedOperation): void {
    if (planned.act === "list") return this.send(world, client, planned, "list", undefined, null);
    this.keys.add(planned.key);
    const reads = planned.act === "get" || planned.act === "update";
    const known = planned.act === "put-with-context" || planned.act === "delete"
      ? this.clients.knowledge(client, planned)
      : undefined;
    const kind = reads ? "get" : planned.act.startsWith("delete") ? "delete" : "put";
    this.send(world, client, planned, kind, known, planned.act === "update" ? planned : null);
  }

  private send(
    world: World,
    client: number,
    planned: PlannedOperation,
    kind: Operation["kind"],
    known: Knowledge | undefined,
    then: PlannedOperation | null,
  ): void {
    const { act, key, page, node, options, item, removes, merge, waitMs, repeats } = planned;
    const start: OperationStart = {
      client,
      act,
      kind,
      key,
      page,
      node,
      options: resolveOptions(options, this.scenario.config),
      startedAt: world.now,
      item,
      removes,
      merge,
      bytes: bytesOf(planned),
      repeats,
      parents: known?.sources ?? NO_PARENTS,
      contextFrom: known?.from ?? 0,
      blind: kind === "delete" && known === undefined,
      healing: client === HEALER,
    };
    // A program's own requests are answered with what each replica said, as by real nodes.
    const given = waitMs === undefined ? options : { ...options, traced: true };
    const operation = sendOperation(world, this.history, start, given, known);
    this.pending.set(operation.id, { planned, known, then });
    if (then !== null) this.putsToCome++;
    world.tracer?.started?.(operation, world.now);
    const patienceMs = waitMs ?? operation.options.timeoutMs + this.scenario.workload.graceMs;
    world.wakeAt(world.now + usOf(patienceMs), operation.id * WAKES + GIVE_UP);
  }

  private giveUp(world: World, id: number): void {
    if (this.pending.has(id)) this.end(world, id, null);
  }

  private end(world: World, id: number, outcome: ClientOutcome | null): void {
    const pending = this.pending.take(id);
    if (pending === undefined) return;
    if (pending.then !== null) this.putsToCome--;
    const { planned, known, then } = pending;
    const end = endOf(this.history.get(id), outcome, this.history, world.now, this.scenario);
    const operation = this.history.end(id, end);
    world.tracer?.ended?.(operation, world.now);
    if (operation.healing) {
      this.readNext(world);
      return;
    }
    const { client } = operation;
    const isRecorded = planned.waitMs !== undefined;
    const knowledge = knowledgeFrom(operation, outcome) ??
      (isRecorded
        ? knowledgeFromRefusal(operation, outcome, this.history, this.record)
        : undefined);
    if (knowledge !== undefined) this.clients.learn(operation, knowledge, isRecorded);
    this.onEnd?.(operation, outcome);
    const again = this.clients.failOver(operation, planned, this.history);
    if (again !== null && this.phase === "safety") {
      this.send(world, client, again, operation.kind, known, then);
      return;
    }
    const isRead = operation.outcome === "ok";
    if (then !== null && (isRead || then.putsAnyway) && this.phase === "safety") {
      const seen = isRead ? knowledge : this.clients.knowledge(client, then);
      this.send(world, client, { ...then, node: operation.node }, "put", seen, null);
      return;
    }
    const readBack = this.phase === "safety" ? this.clients.readBack(world, operation) : null;
    if (readBack !== null && this.hasRoomFor(1)) {
      return this.startOperation(world, client, readBack);
    }
    const hasWaited = this.scenario.workload.kind === "mix" && !this.clients.isOpenLoop;
    if (hasWaited && this.phase === "safety" && this.hasRoomFor(1)) this.think(world, client);
    this.endSafetyWhenIdle(world);
  }

  // Phases ----------------------------------------------------------------------------------------

  private endSafetyWhenIdle(world: World): void {
    const isOver = this.pending.size === 0 && this.scriptLeft === 0;
    if (this.phase !== "safety" || !isOver || !this.scenario.endWhenIdle) return;
    if (this.scenario.workload.kind === "script" || !this.hasRoomFor(1)) this.heal(world);
  }

  private heal(world: World): void {
    this.phase = "healing";
    this.healedAt = world.now;
    const longest = this.history.operations.reduce(
      (most, { options }) => Math.max(most, options.timeoutMs),
      this.scenario.config.timeoutMs,
    );
    this.settleUs = SETTLE_TIMEOUTS * longest * US_PER_MS;
    for (const key of this.keys) this.holdingsAtHealing.push(holdingsOf(world, key));
    world.faults.heal(world);
    world.wakeAt(world.now + this.settleUs, PHASE);
  }

  private advance(world: World, step: number): void {
    if (step === 0 && this.phase === "safety") this.heal(world);
    else if (this.phase === "healing" && world.now >= this.healedAt + this.settleUs) {
      const isIdle = this.pending.size === 0 &&
        (isRestless(this.scenario)
          ? !hasRequests(world) && !hasBacklog(world)
          : world.isQuiet && !isBusy(world));
      if (!isIdle && world.now < this.boundUs) world.wakeAt(world.now + this.settleUs, PHASE);
      else {
        this.phase = "liveness";
        this.startRound(world);
      }
    } else if (this.phase === "liveness" && step === this.rounds) this.endRound(world);
  }

  /** Whether anti-entropy makes the owners equal without reads. */
  private get healsItself(): boolean {
    const { antiEntropyIntervalMs, gossipIntervalMs } = this.scenario.config;
    return antiEntropyIntervalMs > 0 && gossipIntervalMs > 0;
  }

  /**
   * Whether all tombstones must go before the run ends. Only after that can a resurrected key be
   * detected. A run does not wait for a grace time that takes most of its limit, nor for a member that
   * is dead and was not removed.
   */
  mustReap(world: World): boolean {
    const { reapIntervalMs, tombstoneGraceMs } = this.scenario.config;
    return reapIntervalMs > 0 && this.healsItself && !hasLostMember(world) &&
      hasTimeFor(tombstoneGraceMs, this.scenario);
  }

  /** What the members have yet to finish, at the end of a round. */
  workLeft(world: World): string[] {
    return [...unsettled(world), ...unrest(world, this.scenario, this.workAtRoundStart)];
  }

  /** When the owners must be equal. */
  private get boundUs(): number {
    return this.healedAt + this.scenario.convergeWithinMs * US_PER_MS;
  }

  private startRound(world: World): void {
    this.rounds++;
    this.workAtRoundStart = world.machines.map(({ replica }) => replica?.workUnderWay ?? []);
    switchOffStranded(world);
    // Every disk that will ever return is back.
    acceptLoss(world);
    world.orders.repeatLost(world);
    const isScrubbed = this.scenario.config.scrubIntervalMs > 0;
    const keys = this.healsItself
      ? unreadableKeys(world, this.keys).filter((key) => !isScrubbed || isKeyLost(world, key))
      : [...this.keys];
    this.toRead = keys.reverse();
    if (keys.length === 0) this.endRoundLater(world);
    const atOnce = Math.min(KEYS_AT_ONCE, Math.ceil(this.scenario.config.requestsMax / 2));
    for (let i = 0; i < atOnce; i++) this.readNext(world);
  }

  private readNext(world: World): void {
    const key = this.toRead.pop();
    if (key !== undefined) this.read(world, key);
    else if (this.pending.size === 0) this.endRoundLater(world);
  }

  /** Waits at the end of a round, because read repair and anti-entropy take some time. */
  private endRoundLater(world: World): void {
    if (this.roundEnding === this.rounds) return;
    this.roundEnding = this.rounds;
    world.wakeAt(world.now + this.settleUs, this.rounds * WAKES + PHASE);
  }

  private read(world: World, key: string): void {
    const owners = world.ring.primariesOfKey(key);
    const node = owners[this.rounds % owners.length] as string;
    const act: Act = "get";
    this.send(
      world,
      HEALER,
      { act, key, node, options: { r: owners.length } },
      "get",
      undefined,
      null,
    );
  }

  private endRound(world: World): void {
    this.divergent = divergentKeys(world, this.keys);
    const isEqual = this.divergent.length === 0 && hintsHeld(world).length === 0 &&
      this.workLeft(world).length === 0;
    const isReaped = !this.mustReap(world) ||
      (tombstonesLeft(world, this.keys).length === 0 && longPasts(world, this.keys).length === 0);
    const isDone = isEqual && isReaped;
    // Owners that were equal before reaping must be equal after it.
    this.convergedAt = isEqual ? world.now : null;
    if (!isDone && world.now < this.boundUs) {
      this.startRound(world);
      return;
    }
    this.phase = "done";
  }
}
