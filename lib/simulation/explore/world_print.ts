/**
 * Computes the fingerprint of an entire ordered run: its nodes, messages, disk accesses and planned
 * tasks, and what its clients know.
 *
 * Only the node that took the last step is hashed again. The content of a message or a disk access
 * never changes, so it is hashed once.
 */
import type { Run } from "../run.ts";
import { type Operation, precedes } from "../workload/history.ts";
import { CLOCK_START_US, type Machine, type Route } from "../world/machine.ts";
import type { Task } from "../world/tasks.ts";
import { hashOfText, Mixer, printOf, type StatePrint } from "./state_print.ts";

const CODES: Readonly<Record<Task["kind"], number>> = {
  delivery: 1,
  answer: 2,
  arrival: 3,
  disk: 4,
  timer: 5,
  wake: 6,
  fault: 7,
  backup: 8,
  lift: 9,
  order: 10,
  request: 11,
  "renew-disk": 12,
  reboot: 13,
};

/**
 * Takes the place of a call id that its node has forgotten. An answer to such a call does nothing.
 */
const FORGOTTEN = -1;
const END_OF_LIST = 0x5bd1e995;

const contents = new WeakMap<object, StatePrint>();
const operations = new WeakMap<Operation, number>();

export class WorldPrint {
  private nodes: StatePrint[] = [];
  private knowledge = 0;
  private ended = -1;

  clone(): WorldPrint {
    const copy = new WorldPrint();
    copy.nodes = [...this.nodes];
    copy.knowledge = this.knowledge;
    copy.ended = this.ended;
    return copy;
  }

  /**
   * Returns the fingerprint of the run's state. `stepped` is the only node that may have changed
   * since the last call, or null if any may have.
   */
  hashOf(run: Run, stepped: number | null): number {
    const { simulation } = run;
    const { machines, ordered, clock } = simulation;
    if (ordered === null) throw new Error("Only ordered runs have fingerprints");
    if (stepped === null || this.nodes.length === 0) this.nodes = machines.map(printOfMachine);
    else if (stepped >= 0) this.nodes[stepped] = printOfMachine(machines[stepped] as Machine);
    const mixer = new Mixer();
    for (const [i, print] of this.nodes.entries()) {
      this.addPrint(mixer, print, clock + CLOCK_START_US);
      for (const [id, route] of [...(machines[i] as Machine).inbound.entries()].sort(byId)) {
        mixer.add(this.idAt(i, id));
        this.addRoute(mixer, route);
      }
    }
    const { queue } = ordered;
    const now = clock + CLOCK_START_US;
    for (const task of queue.inProgress) this.addTask(mixer, task, now);
    mixer.add(END_OF_LIST);
    for (const task of queue.delayed) this.addTask(mixer, task, now);
    for (const { at, task } of queue.plans) {
      mixer.addNumber(at - clock);
      this.addTask(mixer, task, now);
    }
    mixer.add(simulation.faults.active.size);
    this.addClients(mixer, run);
    return mixer.hash;
  }

  private addTask(mixer: Mixer, task: Task, now: number): void {
    mixer.add(CODES[task.kind]);
    switch (task.kind) {
      case "delivery":
      case "arrival": {
        const { event, node, boot, route } = task;
        mixer.add(node << 16 ^ boot);
        mixer.add(hashOfText(event.kind));
        if (event.kind === "reply" || event.kind === "call-failed") {
          mixer.add(this.idAt(node, event.id));
        }
        if (event.kind === "reply") this.addContent(mixer, event.reply, now);
        else if ("request" in event) this.addContent(mixer, event.request, now);
        if (route !== null) this.addRoute(mixer, route);
        break;
      }
      case "answer":
        mixer.add(task.token);
        this.addContent(mixer, task.outcome, now);
        break;
      case "disk": {
        const { id, ...request } = task.operation.request;
        mixer.add(task.node << 16 ^ task.boot);
        mixer.add(this.idAt(task.node, id));
        this.addContent(mixer, task.operation, now, request);
        break;
      }
      case "wake":
        mixer.add(task.token);
        break;
      case "request":
        mixer.add(task.index);
        break;
      case "fault":
      case "backup":
        this.addContent(mixer, task.fault, now);
        break;
      case "lift":
        mixer.add(task.act);
        break;
      case "renew-disk":
      case "reboot":
        mixer.add(task.node << 16 ^ task.boot);
        break;
      case "order":
      case "timer":
        break;
    }
  }

  private addContent(mixer: Mixer, owner: object, now: number, content: object = owner): void {
    let print = contents.get(owner);
    if (print === undefined) {
      print = printOf(content);
      contents.set(owner, print);
    }
    this.addPrint(mixer, print, now);
  }

  private addPrint(mixer: Mixer, { hash, times }: StatePrint, now: number): void {
    mixer.addNumber(hash);
    for (const time of times) mixer.addNumber(time - now);
  }

  private addRoute(mixer: Mixer, route: Route): void {
    if (route.kind === "client") mixer.add(route.token);
    else if (route.kind === "node") {
      mixer.add(route.node << 16 ^ route.boot);
      mixer.add(this.idAt(route.node, route.call));
    }
  }

  private idAt(node: number, id: number): number {
    return this.nodes[node]?.ids.get(id) ?? FORGOTTEN;
  }

  /**
   * Adds to the fingerprint what the clients know, and which operations ended before the pending
   * ones began.
   */
  private addClients(mixer: Mixer, { driver }: Run): void {
    const { history } = driver;
    let ended = 0;
    for (const operation of history.operations) {
      mixer.add(hashOfOperation(operation));
      if (operation.outcome !== "pending") {
        ended++;
        continue;
      }
      for (const other of history.operations) {
        mixer.add(precedes(other, operation) ? 1 : 2);
      }
    }
    if (ended !== this.ended) {
      this.ended = ended;
      this.knowledge = printOf(driver.clients.allKnowledge).hash | 0;
    }
    mixer.add(this.knowledge);
  }
}

function byId([a]: readonly [number, unknown], [b]: readonly [number, unknown]): number {
  return a - b;
}

function printOfMachine({ replica, disk, boot, pauses, isGone }: Machine): StatePrint {
  return printOf(replica, disk.contents, boot, pauses, isGone);
}

function hashOfOperation(operation: Operation): number {
  let hash = operations.get(operation);
  if (hash === undefined) {
    const { startedAt: _started, endedAt: _ended, begunByEnd: _begun, ...rest } = operation;
    hash = printOf(rest).hash | 0;
    operations.set(operation, hash);
  }
  return hash;
}
