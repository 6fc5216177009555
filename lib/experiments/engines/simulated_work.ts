/** Reads the work of simulated nodes. A message counts when it arrives, as it may wait long for its link. */
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import { sizeOf } from "../../faults/message_size.ts";
import type { Run } from "../../simulation/run.ts";
import type { TracedMessage, Tracer } from "../../simulation/world/tracer.ts";
import { isRepair, type WorkReading } from "../figures/work.ts";

/** The length of a run is not known beforehand, so readings are apart by a share of the time so far. */
const APART = 0.004;

export class SimulatedWork implements Tracer {
  private readonly readings: WorkReading[] = [];
  private readonly traffic = { messages: NaN, bytes: NaN, repairBytes: NaN };
  /** The ids of the replies under way that answer a call of a repair. */
  private readonly repairReplies = new Set<number>();
  /** Such replies once they have arrived. A fault may deliver the same event again, without its id. */
  private readonly repairEvents = new WeakSet<Event>();
  /** The last message of the preload. With W below N, some arrive after the load has begun. */
  private lastOfPreload = 0;
  private dueUs = 0;

  constructor(private readonly run: Run, countsTraffic: boolean) {
    if (!countsTraffic) return;
    this.traffic = { messages: 0, bytes: 0, repairBytes: 0 };
    run.simulation.tracer = this;
  }

  sent({ id, about }: TracedMessage): void {
    if (this.run.driver.history.isPreloading) {
      this.lastOfPreload = id;
      return;
    }
    if (typeof about === "object" && servesRepair(about)) this.repairReplies.add(id);
  }

  lost(id: number): void {
    this.repairReplies.delete(id);
  }

  arrived(id: number, _at: number, event?: Event): void {
    // The copies that a fault makes have the id 0.
    if (event === undefined || (id > 0 && id <= this.lastOfPreload)) return;
    if (this.repairReplies.delete(id)) this.repairEvents.add(event);
    if (event.kind === "peer") this.count(sizeOf(event.request), servesRepair(event.request));
    if (event.kind === "reply") this.count(sizeOf(event.reply), this.repairEvents.has(event));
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

  private count(bytes: number, isOfRepair: boolean): void {
    this.traffic.messages++;
    this.traffic.bytes += bytes;
    if (isOfRepair) this.traffic.repairBytes += bytes;
  }
}

function servesRepair(call: PeerRequest): boolean {
  return isRepair(call.method, "purpose" in call ? call.purpose : undefined);
}
