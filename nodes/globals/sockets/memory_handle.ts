/**
 * One end of an in-memory TCP connection. It replaces the operating system's handle inside a real
 * `net.Socket`, so the runtime's own streams, HTTP parsers and pools still do their work. The
 * methods from `readStart` to `close` are the interface that the socket expects of a handle.
 */
import { Buffer } from "node:buffer";
import type { AddressInfo } from "node:net";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { Connection, type InnerSocket } from "./connection.ts";

export interface Route {
  /** The address of this end. For a Unix socket, both `local` and `remote` are empty. */
  readonly local: Partial<AddressInfo>;
  readonly remote: Partial<AddressInfo>;
  /** The one-way latency. Null for a connection to a node, which the simulator delays by itself. */
  readonly latencyMs: number | null;
}

/** Is told of the bytes that pass one end of a connection. */
interface Tap {
  /** The socket has written the bytes. A pause or a crash may still keep them from leaving. */
  onWritten?(bytes: Buffer): void;
  onSent?(bytes: Buffer): void;
  onReceived?(bytes: Buffer): void;
  onClosed?(): void;
}

/** The flow-control window: a writer blocks while its peer has more unread bytes than this. */
const WINDOW_BYTES = 1 << 20;
/** The value by which a handle's `shutdown` tells the socket that it has finished at once. */
const DONE = 1;

export function systemError(syscall: string, code: string, about = ""): Error {
  return Object.assign(new Error(`${syscall} ${code} ${about}`.trim()), { code, syscall });
}

export function handleOf(socket: unknown): MemoryHandle | undefined {
  const handle = (socket as InnerSocket)._handle;
  return handle instanceof MemoryHandle ? handle : undefined;
}

export class MemoryHandle extends Connection {
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  tap: Tap = {};
  readonly #socket: InnerSocket;
  /**
   * The socket that the client holds. It differs from `#socket` if a mocking library has lent this
   * handle to a socket of its own.
   */
  #front: InnerSocket;
  readonly #route: Route;
  #peer: MemoryHandle | undefined;
  #unreadBytes = 0;
  #blockedWrite: (() => void) | undefined;
  #isShutDown = false;
  #isClosed = false;

  constructor(socket: InnerSocket, owner: Sandbox, route: Route) {
    super();
    this.#socket = socket;
    this.#front = socket;
    this.#route = route;
    socket._handle = this;
    this.setOwner(owner);
  }

  /** Detaches this handle from a socket that has not connected yet, so it can connect for real. */
  release(): void {
    this.stopIdleTimer();
    this.disown();
    this.#socket._handle = null;
    this.#socket.setTimeout(this.#socket.timeout ?? 0);
  }

  /** Makes `socket` the other end of this connection, and returns that end's handle. */
  pairWith(socket: InnerSocket, owner: Sandbox): MemoryHandle {
    const { local, remote, latencyMs } = this.#route;
    this.#peer = new MemoryHandle(socket, owner, { local: remote, remote: local, latencyMs });
    this.#peer.#peer = this;
    return this.#peer;
  }

  /** Runs the callback after this connection's one-way latency. */
  afterLatency(callback: () => void): void {
    const { main } = this.owner;
    if (!main.isOver) main.after(this.#route.latencyMs ?? 0, callback);
  }

  /** Runs the callback in the owner's sandbox once that can run, unless the socket has closed. */
  notify(callback: () => void): void {
    this.owner.deliver(() => {
      if (!this.#isClosed) this.scope(callback);
    });
  }

  /** Restarts the socket's idle timeout, in virtual time. */
  touch(front: InnerSocket = this.#front): void {
    this.#front = front;
    this.stopIdleTimer();
    if (!this.#isClosed) this.startIdleTimer(front);
  }

  write(chunks: readonly Uint8Array[], done: () => void): void {
    const bytes = Buffer.concat(chunks);
    const peer = this.#peer as MemoryHandle;
    this.bytesWritten += bytes.length;
    this.tap.onWritten?.(bytes);
    this.#pass(true, () => {
      this.tap.onSent?.(bytes);
      this.afterLatency(() => peer.#receive(bytes));
    });
    peer.#unreadBytes += bytes.length;
    if (peer.#unreadBytes > WINDOW_BYTES) this.#blockedWrite = done;
    else if (!this.owner.hasEnded) done();
  }

  /** Destroys the socket at the other end with `error`, after the connection's latency. */
  resetPeer(error: Error = systemError("read", "ECONNRESET")): void {
    const peer = this.#peer;
    this.afterLatency(() => peer?.notify(() => peer.#socket.destroy(error)));
  }

  readStart(): number {
    const peer = this.#peer;
    if (peer === undefined) return 0;
    this.#unreadBytes = peer.bytesWritten - this.bytesRead;
    const done = peer.#blockedWrite;
    if (done === undefined || this.#unreadBytes > WINDOW_BYTES) return 0;
    peer.#blockedWrite = undefined;
    this.afterLatency(() => peer.notify(done));
    return 0;
  }

  readStop(): number {
    return 0;
  }

  getAsyncId(): number {
    return 0;
  }

  getsockname(into: object): number {
    Object.assign(into, this.#route.local);
    return 0;
  }

  getpeername(into: object): number {
    Object.assign(into, this.#route.remote);
    return 0;
  }

  shutdown(): number {
    this.owner.deliver(() => this.#sendEnd());
    return DONE;
  }

  close(closed: () => void = () => {}): void {
    this.#isClosed = true;
    this.tap.onClosed?.();
    this.stopIdleTimer();
    if (!this.owner.hasEnded) this.shutdown();
    this.finishClosing(closed);
  }

  #pass(isOutgoing: boolean, callback: () => void): void {
    if (this.#route.latencyMs === null) this.owner.deliver(callback);
    else this.owner.deliverMessage({ isOutgoing, isWrite: isOutgoing }, callback);
  }

  #receive(bytes: Buffer): void {
    if (this.#isClosed) return this.resetPeer();
    this.#pass(false, () => {
      if (this.#isClosed) return;
      this.bytesRead += bytes.length;
      this.tap.onReceived?.(bytes);
      this.touch();
      this.scope(() => {
        this.reading = this.#socket.push(bytes);
      });
      if (this.reading) this.readStart();
    });
  }

  #sendEnd(): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    if (this.#isClosed && peer.#blockedWrite !== undefined) this.resetPeer();
    if (this.#isShutDown) return;
    this.#isShutDown = true;
    this.afterLatency(() =>
      peer.notify(() => {
        peer.#socket.push(null);
        peer.#socket.read(0);
      })
    );
  }

  /** Closes the connection of a process that has died, as the operating system would. */
  protected override abandon(): void {
    this.#isClosed = true;
    this.#sendEnd();
    this.disposeOf(new Set([this.#front, this.#socket]));
  }
}
