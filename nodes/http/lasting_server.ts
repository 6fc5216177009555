/**
 * A `Deno.serve` that survives a shortage of file descriptors.
 *
 * When Deno cannot accept a connection, it closes the listener for good and rejects `finished`, but
 * still serves the open connections. So a new server takes over the address after a pause. Until
 * then, new connections are refused.
 */

const PAUSE_MS = 100;

type Fetch = (request: Request) => Response | Promise<Response>;

interface LastingOptions<Addr extends Deno.Addr> {
  /** Calls `Deno.serve` with the signal and the handler. `addr` is null at the first call. */
  readonly serve: (signal: AbortSignal, fetch: Fetch, addr: Addr | null) => Deno.HttpServer<Addr>;
  /** Is called when accepting a connection fails, unless it also failed in the last minute. */
  readonly warn: (message: string) => void;
}

const WARNINGS_APART_MS = 60_000;

export class LastingServer<Addr extends Deno.Addr> {
  readonly addr: Addr;
  /** Every server that may have open connections, with the controller that ends them. */
  private readonly servers = new Map<Deno.HttpServer<Addr>, AbortController>();
  private finished: Promise<void> = Promise.resolve();
  private pause: ReturnType<typeof setTimeout> | undefined;
  private failedAt = -Infinity;
  private isClosed = false;

  /** Starts listening. Throws the error of `Deno.serve` if that fails. */
  constructor(private readonly options: LastingOptions<Addr>, private readonly fetch: Fetch) {
    this.addr = this.open(null);
  }

  /** Ends all connections at once, including those with an endless stream. */
  async close(): Promise<void> {
    this.reopenNoMore();
    for (const abort of this.servers.values()) abort.abort();
    await this.finished;
  }

  /**
   * Closes each connection once its pending answers are sent. Do not call `close` afterwards, or
   * Deno throws an uncaught error.
   */
  async shutdown(): Promise<void> {
    this.reopenNoMore();
    await Promise.allSettled([...this.servers.keys()].map((server) => server.shutdown()));
  }

  private reopenNoMore(): void {
    this.isClosed = true;
    clearTimeout(this.pause);
  }

  private open(addr: Addr | null): Addr {
    const abort = new AbortController();
    let wasAsked = false;
    const server = this.options.serve(abort.signal, (request) => {
      wasAsked = true;
      return this.fetch(request);
    }, addr);
    this.servers.set(server, abort);
    this.finished = server.finished.catch((error) => {
      // A long shortage ends many servers, so forget the ones that never got a request.
      if (!wasAsked) {
        this.servers.delete(server);
        server.shutdown().catch(() => {});
      }
      this.reopenLater(error);
    });
    return server.addr;
  }

  private reopenLater(error: unknown): void {
    if (this.isClosed) return;
    if (performance.now() - this.failedAt >= WARNINGS_APART_MS) {
      const reason = (error as Error).message.replace(/^Error: /, "");
      this.options.warn(`new connections are refused for the moment: ${reason}`);
    }
    this.failedAt = performance.now();
    this.pause = setTimeout(() => {
      try {
        this.open(this.addr);
      } catch (error) {
        this.reopenLater(error);
      }
    }, PAUSE_MS);
  }
}
