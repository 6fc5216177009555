/**
 * A TCP port whose connections this process accepts itself. A stopping node must close its listener
 * but keep serving its open connections, and `Deno.serve` can only close both together.
 *
 * The listener is Deno's, because one from `node:net` that has once run out of file descriptors
 * never accepts again, and reports no error.
 */
import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import { waitAtMost } from "../system/wait_at_most.ts";

/** An accepted connection that is being served. */
export interface Connection {
  /** Resolves when the connection has closed, for whatever reason. */
  readonly closed: Promise<void>;
  /** Closes the connection, after the answers in progress if possible. */
  close(): Promise<void> | void;
  /**
   * Sends GOAWAY if the connection speaks HTTP/2 and no answer can be lost by that. It then
   * resolves when the connection has closed, and otherwise at once.
   */
  goAway?(): Promise<void>;
  /** True if `goAway` would send GOAWAY. */
  takesGoAway?(): boolean;
}

/** Starts serving an accepted connection. Returns null if it has closed the connection instead. */
export type Serve = (connection: Deno.TcpConn) => Connection | null;

/**
 * The pause after accepting a connection failed. Clients wait in the kernel's backlog meanwhile.
 */
const PAUSE_MS = 100;
const WARNINGS_APART_MS = 60_000;
/**
 * The listener counts as quiet after this many turns of the event loop without a new connection. A
 * single turn may not poll the listener at all.
 */
const QUIET_TURNS = 3;
const QUIET_TURN_MS = 3;
const QUIET_WAIT_MS_MAX = 1_000;
/** How long `close` waits for the last answers. A client could keep its request open for ever. */
export const CLOSE_MS_MAX = 200;

export class Port {
  readonly number: number;
  private readonly listener: Deno.TcpListener;
  private readonly open = new Set<Connection>();
  private readonly accepting: Promise<void>;
  private isListening = true;
  private acceptedCount = 0;
  private failedAtMs = -Infinity;

  /** Starts listening, or throws as `Deno.listen` does. `warn` is called if accepting fails. */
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
   * Closes the listener, so that further connections are refused.
   *
   * The kernel completes a connection before this process accepts it, and resets the ones that are
   * still queued when the listener closes. Their clients may already have sent a write. So this
   * waits for a quiet moment, and closes the listener just after it was polled.
   */
  async stopListening(): Promise<void> {
    const untilMs = performance.now() + QUIET_WAIT_MS_MAX;
    for (let turns = 0; turns < QUIET_TURNS && performance.now() < untilMs;) {
      const count = this.acceptedCount;
      await pause(QUIET_TURN_MS);
      await nextTurn();
      turns = this.acceptedCount === count ? turns + 1 : 0;
    }
    await this.closeListener();
  }

  /** True if {@link sendAway} would send GOAWAY on some connection. */
  get hasHttp2Clients(): boolean {
    return [...this.open].some((connection) => connection.takesGoAway?.());
  }

  /** Asks the clients of HTTP/2 to finish their requests and leave, and waits until they have. */
  async sendAway(): Promise<void> {
    await Promise.all([...this.open].map((connection) => connection.goAway?.()));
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
      // The client has already disconnected. The first read will notice that.
    }
    const connection = this.serve(accepted);
    if (connection === null) return;
    this.open.add(connection);
    void connection.closed.then(() => this.open.delete(connection));
  }

  /** Warns and pauses after a failed accept, usually caused by a shortage of file descriptors. */
  private pauseAfter({ message }: Error): Promise<void> {
    if (performance.now() - this.failedAtMs >= WARNINGS_APART_MS) {
      this.warn(`new connections have to wait for the moment: ${message}`);
    }
    this.failedAtMs = performance.now();
    return pause(PAUSE_MS);
  }
}

/** True if the client reset its connection before it was accepted, as proxies' health checks do. */
function hasGone(error: unknown): boolean {
  const { NotConnected, ConnectionAborted, ConnectionReset } = Deno.errors;
  return [NotConnected, ConnectionAborted, ConnectionReset].some((kind) => error instanceof kind);
}
