/**
 * Drives a run through its three phases, after TigerBeetle's `vopr.zig`:
 *
 * 1. safety: clients send requests while faults occur;
 * 2. healing: all faults end, and requests in progress may finish;
 * 3. liveness: the owners of every key must become equal within a time limit
 *    (see `liveness_rounds.ts` and `healing.ts`).
 */
import { resolveOptions } from "../dynamo/requests/request_options.ts";
import { Ring } from "../dynamo/ring/ring.ts";
import { IdTable } from "../dynamo/util/id_table.ts";
import { hasBackgroundWork } from "./checkers/checker.ts";
import { US_PER_MS, usOf } from "../faults/link_rules.ts";
import { type Holding, holdingsOf, KEYS_AT_ONCE } from "./healing.ts";
import { writeStoredKeys } from "./initial_keys.ts";
import { LivenessRounds } from "./liveness_rounds.ts";
import { RunRecord } from "./record/run_record.ts";
import type { Scenario } from "./scenario/scenario.ts";
import { operationsOf } from "./scenario/script.ts";
import { hasBacklog, hasRequests, isBusy } from "./unfinished.ts";
import { Clients, type PlannedOperation, PRELOADS_AT_ONCE } from "./workload/clients.ts";
import {
  endOf,
  type Knowledge,
  knowledgeFrom,
  knowledgeFromRefusal,
  sendOperation,
} from "./workload/requests.ts";
import { History, type Operation, type OperationStart } from "./workload/history.ts";
import { bytesOf, FIRST_REQUEST } from "./workload/workload_plan.ts";
import type { ClientOutcome } from "./world/tasks.ts";
import type { World } from "./world/world.ts";
import type { Driver } from "./world/world.ts";
import { copyFields } from "../copy_fields.ts";
import type { Fault } from "../faults/faults.ts";
import { type Recurrence, recurrencesOf, singleFaults } from "../faults/recurrence.ts";

type Phase = "safety" | "healing" | "liveness" | "done";

/** The client number under which healing sends its reads. */
const HEALER = -1;

/**
 * The time that healing gives requests to end, in request timeouts. A node remembers a forward for
 * two timeouts, and its answer can take one more.
 */
const SETTLE_TIMEOUTS = 3;

/** The number of kinds of wake-ups. A wake-up's token is `number * WAKES + kind`. */
const WAKES = 4;
const THINK = 0;
const GIVE_UP = 1;
const PHASE = 2;
const RECUR = 3;

const WAKE_NAMES = ["client", "patience", "phase", "recurrence"];

const NO_PARENTS: readonly number[] = [];

/**
 * An operation in progress. `known` is the context that it sent, and `then` is the put that follows
 * it.
 */
interface Pending {
  readonly planned: PlannedOperation;
  readonly known: Knowledge | undefined;
  readonly then: PlannedOperation | null;
}

export class RunDriver implements Driver {
  phase: Phase = "safety";
  history: History;
  record: RunRecord;
  rounds = new LivenessRounds();
  healedAt = 0;
  /** The replicas of each key at the end of the safety phase. */
  holdingsAtHealing: (readonly Holding[])[] = [];
  /** The time that requests in progress get to finish once healing begins, in µs. */
  private settleUs = 0;
  clients: Clients;
  readonly keys = new Set<string>();
  /**
   * Called when a client's request ends; `outcome` is null if no answer came. Not copied to clones.
   */
  onEnd: ((operation: Operation, outcome: ClientOutcome | null) => void) | null = null;
  /** While true, healing sends no reads, so that the cluster's own repair can be timed. */
  holdsReads = false;
  /** False to skip the record for the checkers, which speeds up a run that will not be checked. */
  isRecorded = true;
  private readonly pending = new IdTable<Pending>();
  /**
   * The puts that updates will send after their reads. They count towards the workload's
   * operations.
   */
  private putsToCome = 0;
  private scriptLeft: number;
  private readonly recurrences: readonly Recurrence[];
  /** The number of the last liveness round whose end has been scheduled. */
  private roundEnding = 0;

  constructor(private scenario: Scenario) {
    const { workload } = scenario;
    this.history = new History(workload.valueBytes);
    this.record = new RunRecord(
      this.history,
      [...scenario.nodes, ...scenario.spares].map(({ id }) => id),
    );
    this.clients = new Clients(scenario);
    this.recurrences = recurrencesOf(scenario);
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
   * Continues with another scenario, which must list the same faults and operations up to `now`
   * (virtual µs). The simulation schedules the later ones.
   */
  continueWith(scenario: Scenario, now: number): void {
    this.scenario = scenario;
    this.scriptLeft = operationsOf(scenario).filter(({ atUs }) => atUs > now).length;
  }

  get witness(): RunRecord | undefined {
    return this.isRecorded ? this.record : undefined;
  }

  get hasPending(): boolean {
    return this.pending.size > 0;
  }

  begin(world: World): void {
    const { workload, durationMs, config } = this.scenario;
    const ring = Ring.over(world.initialConfig.ring, config.n);
    this.record.registers.initialRing = ring;
    for (const key of writeStoredKeys(world, this.scenario, ring)) this.keys.add(key);
    world.scheduleActs({
      faults: singleFaults(this.scenario),
      operations: operationsOf(this.scenario),
    });
    this.recurrences.forEach((_, number) => this.awaitOccurrence(world, number));
    this.endSafetyAt(world, usOf(durationMs));
    if (workload.kind === "mix") {
      this.history.measuredFrom = Infinity;
      this.preload(world);
    } else this.limitBandwidth(world);
    this.endSafetyWhenIdle(world);
  }

  endSafetyAt(world: World, atUs: number): void {
    world.wakeAt(atUs, PHASE);
  }

  woken(world: World, token: number): void {
    const number = Math.floor(token / WAKES);
    switch (token % WAKES) {
      case THINK:
        if (this.phase === "safety") this.arrive(world, number);
        break;
      case GIVE_UP:
        this.giveUp(world, number);
        break;
      case PHASE:
        this.advance(world, number);
        break;
      case RECUR:
        if (this.phase !== "safety") break;
        world.inject(this.occurrence(number));
        this.awaitOccurrence(world, number + this.recurrences.length);
        break;
    }
  }

  answered(world: World, token: number, outcome: ClientOutcome): void {
    this.end(world, token, outcome);
  }

  nameOfWake(token: number): string {
    return `${WAKE_NAMES[token % WAKES]} ${Math.floor(token / WAKES)}`;
  }

  /**
   * Returns an occurrence of a recurring fault. The faults take turns: the first of two has the
   * numbers 0, 2, 4 and so on.
   */
  private occurrence(number: number): Fault {
    const count = this.recurrences.length;
    const recurrence = this.recurrences[number % count] as Recurrence;
    return recurrence.occurrence(Math.floor(number / count));
  }

  private awaitOccurrence(world: World, number: number): void {
    world.wakeAt(usOf(this.occurrence(number).atMs), number * WAKES + RECUR);
  }

  // Operations ------------------------------------------------------------------------------------

  /** Sends the next puts of the preload. Once the preload is finished, starts the clients. */
  private preload(world: World): void {
    while (this.phase === "safety" && this.pending.size < PRELOADS_AT_ONCE) {
      const put = this.clients.preload(world, world.now);
      if (put === null) break;
      this.startOperation(world, 0, put);
    }
    if (this.pending.size > 0) return;
    this.limitBandwidth(world);
    // The load begins 1 µs after a preload, so that a preload put that took no time is not
    // measured.
    const earliestUs = this.history.size > 0 ? world.now + 1 : world.now;
    const atUs = this.clients.beginLoad(this.history, earliestUs);
    for (let i = 0; i < this.scenario.workload.clients; i++) this.think(world, i, atUs);
    this.endSafetyWhenIdle(world);
  }

  private limitBandwidth({ router }: World): void {
    const { bytesPerSecond } = this.scenario.network;
    if (bytesPerSecond !== undefined) router.network.limitBandwidth(bytesPerSecond);
  }

  private think(world: World, client: number, fromUs: number): void {
    const atUs = fromUs + this.clients.thinkUs(client, fromUs);
    if (atUs < Infinity) world.wakeAt(atUs, client * WAKES + THINK);
  }

  private arrive(world: World, client: number): void {
    const { clients, history } = this;
    if (this.hasRoomFor(1, world)) {
      this.startOperation(
        world,
        client,
        clients.draw(world, client, world.now, this.hasRoomFor(2, world)),
      );
    } else clients.skip();
    // The open loop ignores the room reserved for the puts of updates, as it is freed if their gets
    // fail.
    if (clients.isOpenLoop && clients.hasRoomFor(1, history, world.now)) {
      this.think(world, client, world.now);
    }
    this.endSafetyWhenIdle(world);
  }

  private hasRoomFor(operations: number, { now }: World): boolean {
    return this.clients.hasRoomFor(this.putsToCome + operations, this.history, now);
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

    const known = planned.act === "put-with-context" || planned.act === "delete"
      ? this.clients.knowledge(client, planned)
      : undefined;
    const kind = FIRST_REQUEST[planned.act];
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
    const blind = kind === "delete" && known === undefined;
    const start: OperationStart = {
      client,
      act,
      kind,
      key,
      page,
      node,
      options: resolveOptions(options, this.scenario.config, blind),
      startedAt: world.now,
      item,
      removes,
      merge,
      bytes: bytesOf(planned),
      repeats,
      parents: known?.sources ?? NO_PARENTS,
      contextFrom: known?.from ?? 0,
      blind,
      healing: client === HEALER,
    };
    // Requests of a user's program are traced, so that answers list each replica's reply, as real
    // nodes do.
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
    // A client's request can outlast the healing phase, and a round ends only when no request is
    // pending.
    if (this.phase === "liveness" && this.pending.size === 0) this.endRoundLater(world);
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
    this.clients.ended(operation);
    if (this.history.isPreloading) return this.preload(world);
    const isRead = operation.outcome === "ok";
    if (then !== null && (isRead || then.putsAnyway) && this.phase === "safety") {
      const seen = isRead ? knowledge : this.clients.knowledge(client, then);
      this.send(world, client, { ...then, node: operation.node }, "put", seen, null);
      return;
    }
    const readBack = this.phase === "safety" ? this.clients.readBack(world, operation) : null;
    if (readBack !== null && this.hasRoomFor(1, world)) {
      return this.startOperation(world, client, readBack);
    }
    const hasWaited = this.scenario.workload.kind === "mix" && !this.clients.isOpenLoop;
    if (hasWaited && this.phase === "safety" && this.hasRoomFor(1, world)) {
      this.think(world, client, this.clients.readyAfter(operation, this.history));
    }
    this.endSafetyWhenIdle(world);
  }

  // Phases ----------------------------------------------------------------------------------------

  private endSafetyWhenIdle(world: World): void {
    const isOver = this.pending.size === 0 && this.scriptLeft === 0;
    if (this.phase !== "safety" || !isOver || !this.scenario.endWhenIdle) return;
    if (this.scenario.workload.kind === "script" || !this.hasRoomFor(1, world)) this.heal(world);
  }

  private heal(world: World): void {
    this.phase = "healing";
    this.healedAt = world.now;
    const longest = this.history.operations.reduce(
      (most, { options }) => Math.max(most, options.timeoutMs),
      this.scenario.config.timeoutMs,
    );
    this.settleUs = SETTLE_TIMEOUTS * longest * US_PER_MS;
    if (this.isRecorded) {
      this.holdingsAtHealing = [...this.keys].map((key) => holdingsOf(world, key));
    }
    world.faults.heal(world);
    world.wakeAt(world.now + this.settleUs, PHASE);
  }

  private advance(world: World, step: number): void {
    if (step === 0 && this.phase === "safety") this.heal(world);
    else if (this.phase === "healing" && world.now >= this.healedAt + this.settleUs) {
      const isIdle = this.pending.size === 0 && !this.holdsReads &&
        (hasBackgroundWork(this.scenario)
          ? !hasRequests(world) && !hasBacklog(world)
          : world.isQuiet && !isBusy(world));
      if (!isIdle && world.now < this.boundUs) world.wakeAt(world.now + this.settleUs, PHASE);
      else {
        this.phase = "liveness";
        this.startRound(world);
      }
    } else if (this.phase === "liveness" && step === this.rounds.count) this.endRound(world);
  }

  /** The deadline by which the owners of every key must be equal, in virtual µs. */
  private get boundUs(): number {
    return this.healedAt + this.scenario.convergeWithinMs * US_PER_MS;
  }

  private startRound(world: World): void {
    this.rounds.start(world, this.keys, this.scenario);
    if (!this.rounds.hasReads) this.endRoundLater(world);
    const atOnce = Math.min(KEYS_AT_ONCE, Math.ceil(this.scenario.config.requestsMax / 2));
    for (let i = 0; i < atOnce; i++) this.readNext(world);
  }

  private readNext(world: World): void {
    const read = this.rounds.nextRead(world);
    if (read !== null) this.send(world, HEALER, read, "get", undefined, null);
    else if (this.pending.size === 0) this.endRoundLater(world);
  }

  /**
   * Schedules the end of the round after a pause, because read repair and anti-entropy take some
   * time.
   */
  private endRoundLater(world: World): void {
    const { count } = this.rounds;
    if (this.roundEnding === count) return;
    this.roundEnding = count;
    world.wakeAt(world.now + this.settleUs, count * WAKES + PHASE);
  }

  private endRound(world: World): void {
    const isDone = this.rounds.end(world, this.keys, this.scenario);
    if (!isDone && world.now < this.boundUs) this.startRound(world);
    else this.phase = "done";
  }
}
