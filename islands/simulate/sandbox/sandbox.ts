/**
 * The sandbox: a time machine whose scenario is made of a few knobs and the faults that were clicked.
 * Each change opens that scenario again. The seed stays, so all that came before a new fault is the same.
 */
import { signal } from "@preact/signals";
import { endOf, type Fault, isStopped } from "../../../lib/simulation/faults/faults.ts";
import type { RunView } from "../timeline/protocol.ts";
import { type TimeMachine, UNCHANGED } from "../timeline/session.ts";
import type { Figure } from "./figures.ts";
import {
  DURATION_MS,
  FIRST_KNOBS,
  idsOf,
  type Knobs,
  knobsOf,
  MACHINES_MAX,
  sandboxScenario,
  turned,
} from "./knobs.ts";

/** What a click on a node does. */
export type Tool = "crash" | "split" | "wipe" | "remove";

/** The run before the last turn of a knob, and how far it was watched, virtual µs. */
interface Previous {
  readonly run: RunView;
  readonly knobs: Knobs;
  readonly at: number;
}

/** A message of 10 ms can be followed by eye. */
const SPEED = 0.05;
/** A run that was watched for less was only passed on the way to another setting. Virtual µs. */
const WATCHED_US_MIN = 50_000;
const WIPED_DOWN_MS = 200;

export class Sandbox {
  readonly knobs = signal(FIRST_KNOBS);
  readonly faults = signal<readonly Fault[]>([]);
  readonly tool = signal<Tool>("crash");
  readonly previous = signal<Previous | null>(null);
  /** Why the last act was not done. */
  readonly notice = signal<string | null>(null);
  /** The figure whose example is shown, and the instant that was left for it. */
  readonly asked = signal({ name: "", at: 0 });

  /** With `waits`, only Play lets time pass. */
  constructor(readonly machine: TimeMachine, private readonly waits: boolean) {}

  /** Shows the sandbox. If the machine has a run of it, from a link or the debugger, that run goes on. */
  enter(): void {
    const { machine } = this;
    // Of two runs side by side, the other one is the original.
    const run = machine.other.value ?? machine.main.value;
    const knobs = run === null ? null : knobsOf(run.scenario);
    machine.speed.value = SPEED;
    this.previous.value = null;
    if (run !== null && knobs !== null) this.knobs.value = knobs;
    if (run === null || knobs === null) this.open(this.faults.value, 0);
    else this.open(run.scenario.faults, Math.max(this.asked.value.at, machine.at.value));
  }

  turn(turn: Partial<Knobs>): void {
    const [run, at] = [this.machine.main.value, this.now];
    const knobs = run === null ? null : knobsOf(run.scenario);
    if (run !== null && knobs !== null && (at >= WATCHED_US_MIN || this.previous.value === null)) {
      this.previous.value = { run, knobs, at };
    }
    this.knobs.value = turned(this.knobs.value, turn);
    this.open(this.faults.value, 0);
  }

  /** With the same knobs, and without faults. */
  startAgain(): void {
    this.previous.value = null;
    this.open([], 0);
  }

  get isOver(): boolean {
    return this.atMs >= DURATION_MS;
  }

  // Why? ------------------------------------------------------------------------------------------

  /** The present, virtual µs. An example lies in the past, and is only visited. */
  get now(): number {
    const { why, at } = this.machine;
    return why.value === null ? at.value : Math.max(this.asked.value.at, at.value);
  }

  closeWhy(): void {
    this.machine.goTo(this.now);
    this.stayHere();
  }

  /** Makes the instant of the example the present. */
  stayHere(): void {
    this.asked.value = { ...this.asked.peek(), at: 0 };
    this.machine.askWhy(null);
  }

  ask({ name, example }: Figure): void {
    if (example === undefined) return;
    this.asked.value = { name, at: this.now };
    this.machine.playing.value = false;
    if (example.key !== undefined) this.machine.key.value = example.key;
    if ("outcome" in example) this.machine.askWhyServed(example);
    else this.machine.askWhy(example);
  }

  // Acts at the present instant -------------------------------------------------------------------

  click(node: string): void {
    const { atMs, members } = this;
    const faults = this.faults.value;
    const state = this.machine.frames.main.value?.nodes.find(({ id }) => id === node)?.state;
    if (state === "gone" || state === "spare") {
      return this.refuse(`${node} is not a member at this instant.`);
    }
    const isDown = isStopped(faults, node, atMs);
    switch (this.tool.value) {
      case "crash": {
        const others = this.endingNow((fault) => "downMs" in fault && isOf(node, fault));
        const crash = { kind: "crash", node, atMs, downMs: DURATION_MS - atMs } as const;
        return this.act(isDown ? others : [...others, crash]);
      }
      case "split": {
        const far = this.farSide;
        return this.splitOff(far.includes(node) ? far.filter((id) => id !== node) : [...far, node]);
      }
      case "wipe":
        return this.act([...faults, { kind: "wipe", node, atMs, downMs: WIPED_DOWN_MS }]);
      case "remove": {
        const { n } = this.knobs.value;
        if (!members.includes(node) && !isDown) {
          return this.refuse(`${node} is leaving. It goes when it can hand its data over.`);
        }
        if (members.filter((id) => id !== node).length < n) {
          return this.refuse(`N = ${n} needs ${node}. Lower N first.`);
        }
        const before = faults.filter((fault) => !isOf(node, fault) || fault.atMs < atMs);
        const leave = { kind: "leave", node, atMs, ends: true } as const;
        return this.act([...before, isDown ? { kind: "remove", node, atMs, force: true } : leave]);
      }
    }
  }

  /** Cuts the smaller half off. */
  split(): void {
    const { members } = this;
    if (members.length < 2) return this.refuse("A single node cannot be split. Add another.");
    this.splitOff(members.slice(Math.ceil(members.length / 2)));
  }

  heal(): void {
    this.splitOff([]);
  }

  addNode(): void {
    const { ids } = this;
    if (ids.length >= MACHINES_MAX) return this.refuse(`There is room for ${MACHINES_MAX} nodes.`);
    const node = `s${ids.length - this.knobs.value.nodes + 1}`;
    this.act([...this.faults.value, { kind: "join", node, atMs: this.atMs }]);
  }

  /** The next whole µs: the shown instant has happened. */
  private get atMs(): number {
    return (Math.round(this.now) + 1) / 1_000;
  }

  private get ids(): string[] {
    return idsOf(this.knobs.value, this.faults.value);
  }

  /** Those that have been told to join by now, and not to leave. */
  private get members(): string[] {
    const isOut = ({ kind, atMs }: Fault) =>
      kind === "join" ? atMs > this.atMs : ["leave", "remove"].includes(kind) && atMs <= this.atMs;
    return this.ids.filter((id) => !this.faults.value.some((f) => isOf(id, f) && isOut(f)));
  }

  /** The nodes that a split has cut off at present. */
  get farSide(): readonly string[] {
    const atMs = Math.min(this.atMs, DURATION_MS - 0.001);
    return this.faults.value.flatMap((fault) =>
      fault.kind === "partition" && fault.atMs <= atMs && atMs < endOf(fault)
        ? fault.groups.slice(1).flat()
        : []
    );
  }

  private splitOff(far: readonly string[]): void {
    const { atMs } = this;
    const others = this.endingNow(({ kind }) => kind === "partition");
    if (far.length === 0 || this.members.every((id) => far.includes(id))) return this.act(others);
    const groups = [this.ids.filter((id) => !far.includes(id)), far];
    const forMs = DURATION_MS - atMs;
    this.act([...others, { kind: "partition", groups, how: "drop", atMs, forMs }]);
  }

  /** The faults, of which the chosen ones end now. Those that were still to come are dropped. */
  private endingNow(isChosen: (fault: Fault) => boolean): Fault[] {
    const { atMs } = this;
    return this.faults.value.flatMap((fault): Fault[] => {
      if (!isChosen(fault) || endOf(fault) <= atMs) return [fault];
      if (fault.atMs >= atMs) return [];
      const ms = Math.round((atMs - fault.atMs) * 1_000) / 1_000;
      return ["forMs" in fault ? { ...fault, forMs: ms } : { ...fault, downMs: ms } as Fault];
    });
  }

  private act(faults: readonly Fault[]): void {
    if (this.isOver) return;
    // Figures are compared to show what a knob does, and another fault would get the knob blamed.
    this.previous.value = null;
    this.open(faults, Math.round(this.atMs * 1_000));
  }

  private refuse(why: string): void {
    this.notice.value = why;
  }

  private open(faults: readonly Fault[], at: number): void {
    const { machine } = this;
    const key = machine.key.value;
    this.faults.value = faults;
    this.notice.value = null;
    this.stayHere();
    machine.goTo(at);
    machine.open(sandboxScenario(this.knobs.value, faults), { ...UNCHANGED, at });
    machine.key.value = key?.match(/^k[0-3]$/) ? key : "k0";
    machine.playing.value ||= !this.waits;
  }
}

function isOf(node: string, fault: Fault): boolean {
  return "node" in fault && fault.node === node;
}
