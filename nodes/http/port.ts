/**
 * A TCP port whose connections this process accepts itself. A node that stops must close its listener,
 * and go on serving the connections that it has. `Deno.serve` can only close both together.
 *
 * `Deno.listen` accepts the connections. A listener of `node:net` that has once been out of file
 * descriptors never accepts again, and reports no error.
 */
import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import { waitAtMost } from "../system/wait_at_most.ts";

/** A connection that is being served. */
export interface Connection {
  /** Resolves when the connection has closed, for whatever reason. */
  readonly closed: Promise<void>;
  /** Closes the connection, if it can after the answers that are under way. */
  close(): Promise<void> | void;
}

/** Takes a connection over. Returns null if it has closed the connection. */
export type Serve = (connection: Deno.TcpConn) => Connection | null;

/** The pause after a connection could not be accepted. Clients wait in the backlog meanwhile. */
const PAUSE_MS = 100;
const WARNINGS_APART_MS = 60_000;
/** A lull is so many turns of the event loop without a new connection. One turn may not read the listener. */
const LULL_TURNS = 3;
const LULL_TURN_MS = 3;
const LULL_WAIT_MS_MAX = 1_000;
/** How long the last answers may take to leave. A client may keep its request open for ever. */
export const CLOSE_MS_MAX = 200;

export class Port {
  readonly number: number;
  private readonly listener: Deno.TcpListener;
  private readonly open = new Set<Connection>();
  private readonly accepting: Promise<void>;
  private isListening = true;
  private acceptedCount = 0;
  private failedAtMs = -Infinity;

  /** Throws like `Deno.listen`. `warn` is told when connections cannot be accepted. */
  constructor(
    address: { readonly hostname: string; readonly port: number },
    private readonly serve: Serve,
    private readonly warn: (message: string) => void = () => {},
  ) {
    this.listener = Deno.listen(address);
    this.number = this.listener.addr.port;
    this.accepting = this.acceptAll();
  }

  /** The number of open connections. */
  get connections(): number {
    return this.open.size;
  }

  /**
   * Closes the listener, so that further connections are refused. The kernel completes a connection
   * before this process accepts it, and resets those that still wait when the listener closes. Their
   * clients may have sent a write already. So the listener closes in a lull, just after it was read.
   */
  async stopListening(): Promise<void> {
    const untilMs = performance.now() + LULL_WAIT_MS_MAX;
    for (let turns = 0; turns < LULL_TURNS && performance.now() < untilMs;) {
      const count = this.acceptedCount;
      await pause(LULL_TURN_MS);
      await nextTurn();
      turns = this.acceptedCount === count ? turns + 1 : 0;
    }
    await this.closeListener();
  }

  /** Closes the listener and all connections. */
  async close(): Promise<void> {
    await this.closeListener();
    const closing = [...this.open].map((connection) => connection.close());
    await waitAtMost(CLOSE_MS_MAX, Promise.all(closing));
  }

  private closeListener(): Promise<void> {
    if (this.isListening) this.listener.close();
    this.isListening = false;
    return this.accepting;
  }

  private async acceptAll(): Promise<void> {
    while (this.isListening) {
      try {
        this.take(await this.listener.accept());
      } catch (error) {
        if (this.isListening && !hasGone(error)) await this.pauseAfter(error as Error);
      }
    }
  }

  private take(accepted: Deno.TcpConn): void {
    this.acceptedCount++;
    try {
      accepted.setNoDelay(true);
    } catch {
      // The client has gone already, which the first read shows.
    }
    const connection = this.serve(accepted);
    if (connection === null) return;
    this.open.add(connection);
    void connection.closed.then(() => this.open.delete(connection));
  }

  /** The usual cause is a shortage of file descriptors. */
  private pauseAfter({ message }: Error): Promise<void> {
    if (performance.now() - this.failedAtMs >= WARNINGS_APART_MS) {
      this.warn(`new connections have to wait for the moment: ${message}`);
    }
    this.failedAtMs = performance.now();
    return pause(PAUSE_MS);
  }
}

/** True if the client has reset its connection before it was accepted, as health checks of proxies do. */
function hasGone(error: unknown): boolean {
  const { NotConnected, ConnectionAborted, ConnectionReset } = Deno.errors;
  return [NotConnected, ConnectionAborted, ConnectionReset].some((kind) => error instanceof kind);
}
