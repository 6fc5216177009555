/**
 * Counts the messages, bytes and steps of simulated nodes. A message counts when it arrives and not
 * when it is sent, because it may wait a long time for its link.
 */
import type { Event } from "../../dynamo/types/events.ts";
import type { PeerRequest } from "../../dynamo/types/peer_messages.ts";
import { sizeOf } from "../../faults/message_size.ts";
import type { Run } from "../../simulation/run.ts";
import type { TracedMessage, Tracer } from "../../simulation/world/tracer.ts";
import { isRepair, type WorkReading } from "../figures/work.ts";

/**
 * The gap between two readings, as a share of the measured time so far. A fixed gap would not do,
 * because the length of a run is not known beforehand.
 */
const READING_GAP_SHARE = 0.004;

export class SimulatedWork implements Tracer {
  private readonly readings: WorkReading[] = [];
  private readonly traffic = { messages: NaN, bytes: NaN, repairBytes: NaN };
  /** The message ids of the replies in flight that answer a call made for repair. */
  private readonly repairReplies = new Set<number>();
  /**
   * The replies to repair calls that have arrived. They are remembered because a fault may deliver
   * the same event again, without its message id.
   */
  private readonly repairEvents = new WeakSet<Event>();
  /**
   * The id of the last message that was sent during the preload. With W below N, some of those
   * messages arrive after the measured load has begun, and must not be counted.
   */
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
    // Skip the messages of the preload. A duplicate made by a fault has the id 0, and is counted.
    if (event === undefined || (id > 0 && id <= this.lastOfPreload)) return;
    if (this.repairReplies.delete(id)) this.repairEvents.add(event);
    if (event.kind === "peer") this.count(sizeOf(event.request), servesRepair(event.request));
    if (event.kind === "reply") this.count(sizeOf(event.reply), this.repairEvents.has(event));
  }

  /**
   * Takes a reading of the counters if one is due. Call this before each step of the simulation.
   */
  readIfDue(): void {
    const { simulation: { nextAt = 0 }, driver: { history: { measuredFrom } } } = this.run;
    const dueUs = Math.max(this.dueUs, measuredFrom);
    if (nextAt < dueUs) return;
    // Two equal readings record that nothing happened between the due time and the next step, so
    // that interpolation spreads no work over that gap.
    this.read(dueUs);
    this.read(nextAt);
    this.dueUs = nextAt + 1 + READING_GAP_SHARE * (nextAt - measuredFrom);
  }

  read(atUs: number = this.run.simulation.now + 1): void {
    const { machines, processes } = this.run.simulation;
    const hints = processes.observations.get("hint-stored") ?? 0;
    const steps = machines.map(({ work }) => work);
    const busyUs = machines.map((each) => each.busyUs - Math.max(0, each.freeAt - atUs));
    this.readings.push({ atUs, ...this.traffic, hints, steps, busyUs });
  }

  end(): WorkReading[] {
    this.read();
    this.run.simulation.tracer = null;
    return this.readings;
  }

  private count(bytes: number, isForRepair: boolean): void {
    this.traffic.messages++;
    this.traffic.bytes += bytes;
    if (isForRepair) this.traffic.repairBytes += bytes;
  }
}

function servesRepair(call: PeerRequest): boolean {
  return isRepair(call.method, "purpose" in call ? call.purpose : undefined);
}
