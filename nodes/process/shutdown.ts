/**
 * Stops a node so that each write that arrives meanwhile either succeeds or definitely fails.
 *
 * A client cannot know the outcome of a write whose connection was closed during the request. And a
 * server cannot close an idle HTTP/1.1 connection without that risk, because a request may be on
 * its way. So the node lets its clients close the connections:
 *
 * 1. *Drain.* `/ready` fails, and the node keeps serving until load balancers have noticed. From
 *    here on, each answer asks its client to close the connection, and to use other nodes.
 * 2. *Send away.* The listener closes, and a refused connection is definite. Then clients of
 *    HTTP/2 get GOAWAY (`http/go_away.ts`), and the requests that were on their way are still
 *    served. An earlier GOAWAY would make a client connect again, perhaps as the listener closes,
 *    which resets the new connection. For the same reason, a stop without a drain time asks clients
 *    of HTTP/1.1 to close their connections only after the listener has closed.
 * 3. *Refuse.* New requests get a definite 503, and peers are asked to end their streams.
 * 4. *Finish.* Running requests get their answers, and an upload that takes too long is refused.
 *    Then the replica stops, and the store is closed.
 * 5. *Linger.* The node keeps refusing until the last connection has closed, or until the client
 *    library has dropped its idle connections. Any connection still open then belongs to another
 *    kind of client.
 */
import { setTimeout as pause } from "node:timers/promises";
import { CLIENT_IDLE_MS, STOPPING_HEADER } from "../../lib/node_api/stopping.ts";
import { plural } from "../../lib/text/format.ts";
import type { ChangeLog } from "../host/change_log.ts";
import type { NodeService } from "../host/node_service.ts";
import { refuseUploads } from "../http/request_body.ts";
import type { Rest } from "../rest/rest.ts";
import type { NodeLog } from "../system/log.ts";
import { waitAtMost } from "../system/wait_at_most.ts";
import type { Listening } from "./listen.ts";

/**
 * How patiently a stopping node waits for its clients to close their connections.
 *
 * - `planned`: after SIGTERM. The node waits for idle clients too.
 * - `prompt`: somebody is waiting for the stop, as after Ctrl-C or in a test. The node waits only
 *   for busy clients.
 */
export type StopPace = "planned" | "prompt";

/**
 * The time after which the client library has certainly dropped an idle connection. The margin is
 * needed because the client's timer starts later than the node's, and may fire late.
 */
const IDLE_EXPIRED_MS = CLIENT_IDLE_MS + 500;
/**
 * A stopping node stops lingering (step 5) when no client has asked for keys for this long. The
 * time for a prompt stop is shorter than the Retry-After for which a refused client stays away.
 */
const QUIET_MS: Readonly<Record<StopPace, number>> = { planned: IDLE_EXPIRED_MS, prompt: 500 };
/**
 * The time that a busy client gets to hear of the stop. Until it has, it may open new connections.
 * A quiet listener does not show that it has heard, because the client may be waiting for the CPU.
 */
const ANNOUNCE_MS = 100;
/** The longest time for which the node serves on in step 2. A client needs one round trip. */
const SEND_AWAY_MS = 500;
/**
 * The time limit for steps 3 to 5 of the stop. A planned stop extends it until the connections that
 * were idle at step 1 have expired.
 */
const FINISH_MS = 3_000;
/**
 * The default time for draining. Together with {@link SEND_AWAY_MS} and {@link FINISH_MS}, it fits
 * into the 10 s after which Docker kills a container.
 */
const DRAIN_MS = 5_000;
/** The node assumes that a load balancer watches it if `/ready` was requested within this time. */
const READY_POLL_MS_MAX = 60_000;
/**
 * The time for the last messages to be sent. A put is answered after W acknowledgements, when its
 * other copies and the answers to peers may still be queued.
 */
const FLUSH_MS = 20;
const POLL_MS = 10;

interface NodeParts {
  readonly service: NodeService;
  readonly rest: Pick<Rest, "batches" | "lastClientMs">;
  readonly requests: RunningRequests;
  readonly listening: Listening;
  readonly changes: Pick<ChangeLog, "close">;
  readonly log: NodeLog;
}

export class Shutdown {
  private draining: Promise<void> | undefined;
  private stopping: Promise<void> | undefined;
  private quietMs = Infinity;

  constructor(private readonly node: NodeParts) {}

  /**
   * Drains the node for `ms` (step 1). If `ms` is undefined, it waits only if something polls
   * `/ready`.
   */
  drain(ms: number | undefined): Promise<void> {
    return this.draining ??= this.keepServing(ms);
  }

  private async keepServing(ms: number | undefined): Promise<void> {
    const { service, requests, log } = this.node;
    service.drain();
    ms ??= performance.now() - service.polledAtMs < READY_POLL_MS_MAX ? DRAIN_MS : 0;
    if (ms === 0) return;
    requests.endKeepAlive();
    log.info(`/ready is off, and the node stops in ${ms} ms`);
    await pause(ms);
  }

  /** Keeps serving until busy clients have heard of the stop. That is the least of step 1. */
  async announce(): Promise<void> {
    const { rest, requests } = this.node;
    const leftMs = requests.announceStop() + ANNOUNCE_MS - performance.now();
    const hasBusyClients = performance.now() < rest.lastClientMs() + QUIET_MS.prompt;
    if (hasBusyClients && leftMs > 0) await pause(leftMs);
  }

  /**
   * Stops the node (steps 2 to 5). A second call waits for the same stop, and speeds it up if its
   * pace is `prompt`.
   */
  stop(pace: StopPace): Promise<void> {
    this.quietMs = Math.min(this.quietMs, QUIET_MS[pace]);
    return this.stopping ??= this.run(pace);
  }

  private async run(pace: StopPace): Promise<void> {
    const { service, rest, requests, listening, changes, log } = this.node;
    const { port } = listening;
    requests.announceStop();
    const notListening = port.stopListening().then(() => requests.endKeepAlive());
    const sentAway = notListening.then(() => port.sendAway());
    // A prompt stop refuses at once, because the node may have found that it must not serve. So
    // does a stop without clients of HTTP/2: a quick refusal keeps others from connecting.
    if (pace === "planned" && port.hasHttp2Clients) await waitAtMost(SEND_AWAY_MS, sentAway);

    const finishedAtMs = performance.now() + FINISH_MS;
    service.stopAccepting();
    const idleExpiredAtMs = await notListening + IDLE_EXPIRED_MS;
    const endMs = pace === "planned" ? Math.max(finishedAtMs, idleExpiredAtMs) : finishedAtMs;
    const waitWhile = async (holds: () => boolean): Promise<void> => {
      while (holds() && performance.now() < endMs) await pause(POLL_MS);
    };

    await waitWhile(() => requests.size + rest.batches.open + service.host.requestsWaiting > 0);
    refuseUploads("the node is stopping");
    await pause(FLUSH_MS);
    const unanswered = service.host.requestsWaiting;
    if (unanswered > 0) {
      const count = plural(unanswered, "request");
      log.warn(`the node stops with ${count} unanswered: writes may be indeterminate`);
    }
    changes.close();
    await service.close();

    await waitWhile(() =>
      port.connections > 0 && performance.now() < rest.lastClientMs() + this.quietMs
    );
    await listening.close();
  }
}

/**
 * Counts the HTTP requests that have no answer yet, including those whose bodies are still
 * arriving.
 */
export class RunningRequests {
  size = 0;
  private announcedAtMs: number | null = null;
  private keepAliveEndedAtMs: number | null = null;

  /** Counts a request until its `answer` resolves. `answer` must never reject. */
  count(answer: Promise<Response>): Promise<Response> {
    this.size++;
    return answer.then(this.onAnswer);
  }

  /** Makes every later answer ask its client to use other nodes. Returns the first call's time. */
  announceStop(): number {
    return this.announcedAtMs ??= performance.now();
  }

  /**
   * Announces the stop, and makes every later answer ask its client to close the connection too.
   * Returns the time of the first call.
   */
  endKeepAlive(): number {
    this.announceStop();
    return this.keepAliveEndedAtMs ??= performance.now();
  }

  private readonly onAnswer = (response: Response): Response => {
    this.size--;
    if (this.announcedAtMs === null) return response;
    response.headers.set(STOPPING_HEADER, "true");
    // A client that moves to other nodes leaves its connection idle, and the stop waits for that.
    // With this timeout, `node:http` closes the connection after two idle seconds. With a shorter
    // one, the `fetch` of Node.js would connect again for each request.
    if (this.keepAliveEndedAtMs === null) response.headers.set("keep-alive", "timeout=3");
    else response.headers.set("connection", "close");
    return response;
  };
}
