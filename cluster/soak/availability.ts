/**
 * Measures availability: the share of requests that nodes served while they were up. Two things are
 * counted:
 *
 * - *Requests*, as in the paper (SOSP 2007, section 6: the share of requests that received a
 *   successful response). A request is a client's get or put, which may try several nodes.
 * - *Attempts*, which are HTTP requests to a single node. Batches are not counted, as each of their
 *   lines has its own outcome.
 *
 * An attempt does not count if its node was killed, paused or restarted meanwhile. A failed request
 * does not count if it tried only such nodes, or if fewer nodes were up than a quorum needs. A node
 * that is cut off from others is up, so it counts.
 */
import type { NodeProcess, RunningCluster } from "../launcher/launcher.ts";

export interface Share {
  requests: number;
  served: number;
}

export interface Availability {
  readonly gets: Share;
  readonly puts: Share;
}

/**
 * Availability split by the network's state: `whole` while all nodes could reach each other, and
 * `cut` during a partition.
 */
interface AvailabilityByPhase {
  readonly whole: Availability;
  readonly cut: Availability;
}

export interface AvailabilityReport {
  readonly requests: AvailabilityByPhase;
  readonly attempts: AvailabilityByPhase;
  /**
   * The number of failed requests that are not counted, because no node that was up could have
   * served them.
   */
  readonly excluded: number;
  /** The number of counted requests that were not served, by the client's last error. */
  readonly unserved: Readonly<Record<string, number>>;
}

type Fetch = (url: string, init: RequestInit) => Promise<Response>;

export type Result =
  | { readonly outcome: "ok" }
  | { readonly outcome: string; readonly error: { readonly code: string } };

/**
 * A client's request in flight. The fields record whether any of its attempts has reached a node
 * that was up, and whether any ran during a partition.
 */
interface TrackedRequest {
  reachedUp: boolean;
  wasCut: boolean;
}

export function newAvailabilityReport() {
  const unserved: Record<string, number> = {};
  return { requests: newPhases(), attempts: newPhases(), excluded: 0, unserved };
}

export class AvailabilityMeter {
  isCut = false;
  private readonly disturbedAt = new Map<string, number>();
  private readonly states = new Map<string, NodeProcess["state"]>();
  /** The end of the last period in which too few nodes were running for a quorum. */
  private noQuorumUntilMs = -Infinity;
  private readonly unsubscribe: () => void;

  constructor(
    private readonly cluster: Pick<RunningCluster, "nodes" | "onChange">,
    /** The number of running nodes that both gets and puts need. */
    private readonly quorum: number,
    private readonly inner: Fetch = fetch,
    /** The report to add the counts to. The meters of several clusters can share one. */
    readonly report = newAvailabilityReport(),
  ) {
    for (const { url, state } of cluster.nodes) this.states.set(url, state);
    this.unsubscribe = cluster.onChange(({ node }) => this.become(node.url, node.state));
  }

  close(): void {
    this.unsubscribe();
  }

  /**
   * Counts these nodes as down just before they are ended, as their connections break before the
   * launcher sees them exit.
   */
  ending(ids: readonly string[]): void {
    for (const { id, url } of this.cluster.nodes) if (ids.includes(id)) this.become(url, "stopped");
  }

  private become(url: string, state: NodeProcess["state"]): void {
    const lackedQuorum = this.lacksQuorum;
    this.states.set(url, state);
    this.disturbedAt.set(url, performance.now());
    if (lackedQuorum) this.noQuorumUntilMs = performance.now();
  }

  private get lacksQuorum(): boolean {
    return [...this.states.values()].filter((state) => state === "running").length < this.quorum;
  }

  /** True if too few nodes were running for a quorum at any time since `startedMs`. */
  lackedQuorumSince(startedMs: number): boolean {
    return this.lacksQuorum || this.noQuorumUntilMs >= startedMs;
  }

  /**
   * Returns a meter for one client. If the client has several requests in flight, each attempt is
   * attributed to all of them.
   */
  client(): ClientMeter {
    return new ClientMeter(this);
  }

  /** Sends an HTTP request like `fetch`, and counts it as an attempt. */
  async attempt(
    inFlight: readonly TrackedRequest[],
    url: string,
    init: RequestInit,
  ): Promise<Response> {
    const node = new URL(url).origin;
    const startedMs = performance.now();
    const wasUp = this.states.get(node) === "running";
    const wasCut = this.isCut;
    let served = false;
    try {
      const response = await this.inner(url, init);
      served = response.status < 500;
      return response;
    } finally {
      const wasDisturbed = (this.disturbedAt.get(node) ?? -Infinity) >= startedMs;
      const cut = wasCut || this.isCut;
      const reachedUp = wasUp && !wasDisturbed;
      for (const tracked of inFlight) {
        tracked.wasCut ||= cut;
        tracked.reachedUp ||= reachedUp;
      }
      if (reachedUp && init.method !== "POST") {
        count(this.report.attempts, init.method === "GET" ? "gets" : "puts", cut, served);
      }
    }
  }
}

export class ClientMeter {
  private readonly running = new Set<TrackedRequest>();

  constructor(private readonly meter: AvailabilityMeter) {}

  readonly fetch: Fetch = (url, init) => this.meter.attempt([...this.running], url, init);

  /** Runs one get or put, and counts it as a single request, however many nodes it tries. */
  async request<T extends Result>(kind: keyof Availability, work: () => Promise<T>): Promise<T> {
    const tracked: TrackedRequest = { reachedUp: false, wasCut: false };
    this.running.add(tracked);
    const startedMs = performance.now();
    const result = await work().finally(() => this.running.delete(tracked));
    const served = result.outcome === "ok";
    const { reachedUp, wasCut } = tracked;
    const { report } = this.meter;
    if (served || (reachedUp && !this.meter.lackedQuorumSince(startedMs))) {
      count(report.requests, kind, wasCut, served);
      if (!served) tally(report.unserved, `${kind}: ${codeOf(result)}`);
    } else report.excluded++;
    return result;
  }
}

function codeOf(result: Result): string {
  return "error" in result ? result.error.code : result.outcome;
}

function tally(counts: Record<string, number>, name: string): void {
  counts[name] = (counts[name] ?? 0) + 1;
}

function count(
  phases: AvailabilityByPhase,
  kind: keyof Availability,
  cut: boolean,
  served: boolean,
): void {
  const share = (cut ? phases.cut : phases.whole)[kind];
  share.requests++;
  if (served) share.served++;
}

function newPhases(): AvailabilityByPhase {
  return { whole: newAvailability(), cut: newAvailability() };
}

function newAvailability(): Availability {
  return { gets: { requests: 0, served: 0 }, puts: { requests: 0, served: 0 } };
}
