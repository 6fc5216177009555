/** Gets the frames of the shown instant from the worker, for the main run and the one beside it. */
import type { Signal } from "@preact/signals";
import type { Frame } from "../../lib/simulation/time_machine/frame.ts";
import type { FromWorker, RunView, Side, ToWorker } from "./protocol.ts";

const NOT_ASKED = { request: 0, at: -1, isOpen: false };

type FrameMessage = Extract<FromWorker, { kind: "frame" }>;

/** The signals of the time machine that frames depend on, and those that they fill. */
interface Shown extends Readonly<Record<Side, Signal<RunView | null>>> {
  readonly at: Signal<number>;
  readonly playing: Signal<boolean>;
  readonly frames: Readonly<Record<Side, Signal<Frame | null>>>;
  readonly happened: Signal<readonly string[]>;
}

export class FrameLoader {
  private requests = 0;
  private asked = { main: { ...NOT_ASKED }, other: { ...NOT_ASKED } };
  private readonly arrived: FrameMessage[] = [];

  constructor(private readonly shown: Shown, private readonly post: (message: ToWorker) => void) {}

  /** Another run is ready, so frames that are still to come do not count. */
  reset(): void {
    this.asked = { main: { ...NOT_ASKED }, other: { ...NOT_ASKED } };
  }

  /** Asks for the state at the shown instant, one question at a time. */
  look(): void {
    for (const side of ["main", "other"] as const) {
      const asked = this.asked[side];
      const hasRun = this.shown[side].value !== null;
      const at = Math.round(this.shown.at.value);
      if (!hasRun || asked.isOpen || asked.at === at) continue;
      Object.assign(asked, { request: ++this.requests, at, isOpen: true });
      this.post({ kind: "frame", request: asked.request, side, at });
    }
  }

  /** While time passes, a frame waits for the next tick: then the page is drawn once, not twice. */
  onFrame(message: FrameMessage): void {
    if (this.shown.playing.value) this.arrived.push(message);
    else this.showFrame(message);
  }

  showArrived(): void {
    for (const message of this.arrived.splice(0)) this.showFrame(message);
  }

  private showFrame({ request, frame, happened }: FrameMessage): void {
    for (const side of ["main", "other"] as const) {
      const asked = this.asked[side];
      if (asked.request !== request) continue;
      asked.isOpen = false;
      this.shown.frames[side].value = frame;
      if (side === "main") this.shown.happened.value = happened;
    }
    this.look();
  }
}
