/** Reads the work of simulated nodes. A message counts when it arrives, as it may wait long for its link. */
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import type { Run } from "../../simulation/run.ts";
import type { TracedMessage, Tracer } from "../../simulation/world/tracer.ts";
import { isRepair, type WorkReading } from "../figures/work.ts";

/** The length of a run is not known beforehand, so readings are apart by a share of the time so far. */
const APART = 0.004;

export class SimulatedWork implements Tracer {
  private readonly readings: WorkReading[] = [];
  private readonly traffic = { messages: NaN, bytes: NaN, repairBytes: NaN };
  /** The request of each reply that is under way, by the reply's id. */
  private readonly answered = new Map<number, PeerRequest>();
  /** The last message of the preload. With W below N, some arrive after the load has begun. */
  private lastOfPreload = 0;
  private dueUs = 0;

  constructor(private readonly run: Run, countsTraffic: boolean) {
    if (!countsTraffic) return;
    this.traffic = { messages: 0, bytes: 0, repairBytes: 0 };
    run.simulation.tracer = this;
  }

  sent({ id, about, content }: TracedMessage): void {
    if (this.run.driver.history.isPreloading) {
      this.lastOfPreload = id;
      return;
    }
    const isReply = typeof about === "object" && "status" in (content as object);
    if (isReply) this.answered.set(id, about);
  }

  lost(id: number): void {
    this.answered.delete(id);
  }

  arrived(id: number, _at: number, event?: Event): void {
    // The copies that a fault makes have the id 0.
    if (id > 0 && id <= this.lastOfPreload) return;
    if (event?.kind === "reply") {
      const request = this.answered.get(id);
      this.answered.delete(id);
      if (request !== undefined) this.countBytes(request, event.reply);
    }
    if (event?.kind === "peer") this.countBytes(event.request, event.request);
    if (event?.kind === "peer" || event?.kind === "reply") this.traffic.messages++;
  }

  /** Call it before each step. */
  readIfDue(): void {
    const { simulation: { nextAt = 0 }, driver: { history: { measuredFrom } } } = this.run;
    const dueUs = Math.max(this.dueUs, measuredFrom);
    if (nextAt < dueUs) return;
    // The second reading says that nothing has happened in between.
    this.read(dueUs);
    this.read(nextAt);
    this.dueUs = nextAt + 1 + APART * (nextAt - measuredFrom);
  }

  read(atUs: number = this.run.simulation.now + 1): void {
    const { machines, processes } = this.run.simulation;
    const hints = processes.observations.get("hint-stored") ?? 0;
    this.readings.push({ atUs, ...this.traffic, hints, steps: machines.map(({ work }) => work) });
  }

  end(): WorkReading[] {
    this.read();
    this.run.simulation.tracer = null;
    return this.readings;
  }

  private countBytes(call: PeerRequest, content: unknown): void {
    const { length } = JSON.stringify(content);
    this.traffic.bytes += length;
    if (isRepair(call.method, "purpose" in call ? call.purpose : undefined)) {
      this.traffic.repairBytes += length;
    }
  }
}
