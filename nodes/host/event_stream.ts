/**
 * `GET /events`: the protocol's observations as server-sent events.
 *
 * A subscriber that reads too slowly loses events and is told how many. So a slow subscriber cannot
 * fill the node's memory.
 */
import { jsonLine } from "../../lib/text/json_text.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import { OpenStreams } from "../http/access.ts";

const SUBSCRIBERS_MAX = 64;
const LOST_BYTES = 256;
/** The most bytes of events that may be queued for one subscriber. */
const QUEUE_BYTES_MAX = 1_048_576;
/**
 * The interval of the heartbeat comments that keep proxies and clients from timing the stream out.
 */
const HEARTBEAT_MS = 15_000;
const HEADERS = {
  "content-type": "text/event-stream",
  "cache-control": "no-store",
  "x-accel-buffering": "no",
};

interface Subscriber {
  readonly controller: ReadableStreamDefaultController<Uint8Array>;
  readonly onEnd: () => void;
  dropped: number;
}

export class EventStream {
  readonly streams = new OpenStreams();
  private readonly subscribers = new Set<Subscriber>();
  private heartbeat: ReturnType<typeof setInterval> | undefined;
  private unsubscribe: (() => void) | null = null;

  constructor(
    private readonly node: NodeId,
    private readonly observe: (listener: (observation: Observation) => void) => () => void,
  ) {}

  get size(): number {
    return this.subscribers.size;
  }

  /**
   * Returns the response with a new subscriber's stream, or null if there are too many subscribers.
   */
  open(authorization: string | null = null): Response | null {
    if (this.subscribers.size >= SUBSCRIBERS_MAX) return null;
    let subscriber: Subscriber;
    const body = new ReadableStream<Uint8Array>({
      start: (controller) => {
        const onEnd = this.streams.add(authorization, () => this.end(subscriber));
        subscriber = { controller, onEnd, dropped: 0 };
        this.add(subscriber);
        controller.enqueue(ENCODER.encode(": events of this node\n\n"));
      },
      cancel: () => this.remove(subscriber),
    }, new ByteLengthQueuingStrategy({ highWaterMark: QUEUE_BYTES_MAX }));
    return new Response(body, { headers: HEADERS });
  }

  /** Ends every stream. */
  close(): void {
    for (const subscriber of [...this.subscribers]) this.end(subscriber);
  }

  private end(subscriber: Subscriber): void {
    this.remove(subscriber);
    subscriber.controller.close();
  }

  private add(subscriber: Subscriber): void {
    this.subscribers.add(subscriber);
    this.unsubscribe ??= this.observe((observation) => this.publish(observation));
    this.heartbeat ??= setInterval(() => this.send(": alive\n\n"), HEARTBEAT_MS);
  }

  private remove(subscriber: Subscriber): void {
    this.subscribers.delete(subscriber);
    subscriber.onEnd();
    if (this.subscribers.size > 0) return;
    this.unsubscribe?.();
    this.unsubscribe = null;
    clearInterval(this.heartbeat);
    this.heartbeat = undefined;
  }

  /**
   * Sends an observation to all subscribers. It must not throw: it runs inside a step of the
   * replica, where an exception would end the node.
   */
  private publish(observation: Observation): void {
    try {
      const event = { ...observation, node: this.node, at: Date.now() };
      this.send(`event: ${event.type}\ndata: ${jsonLine(event)}\n\n`);
    } catch {
      for (const subscriber of this.subscribers) subscriber.dropped++;
    }
  }

  private send(text: string): void {
    const bytes = ENCODER.encode(text);
    for (const subscriber of this.subscribers) {
      const room = subscriber.controller.desiredSize ?? 0;
      // Keep some room in the queue for the `dropped` event, which reports the lost events.
      if (room <= bytes.length + LOST_BYTES) {
        subscriber.dropped++;
        continue;
      }
      if (subscriber.dropped > 0) {
        const lost = JSON.stringify({ node: this.node, at: Date.now(), count: subscriber.dropped });
        subscriber.controller.enqueue(ENCODER.encode(`event: dropped\ndata: ${lost}\n\n`));
        subscriber.dropped = 0;
      }
      subscriber.controller.enqueue(bytes);
    }
  }
}

const ENCODER = new TextEncoder();
