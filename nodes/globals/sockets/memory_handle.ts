/**
 * One end of a TCP connection in memory. It takes the place of the operating system's handle in a real
 * `net.Socket`, so streams, HTTP parsers and pools are those of the runtime. The socket calls the methods
 * from `readStart` to `close`.
 */
import { Buffer } from "node:buffer";
import type { AddressInfo, Socket } from "node:net";
import { nextTick } from "node:process";
import type { Wait } from "../../../lib/own_code/live_run.ts";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { promises } from "../builtins.ts";
import { type Scope, scopeIn } from "../routing.ts";
import { runs } from "../runs.ts";

/** What Node.js and Deno both have in a socket beyond its documentation. */
export interface InnerSocket extends Socket {
  _handle: unknown;
  _server?: { _connections: number } | null;
  connecting: boolean;
  timeout?: number;
  parser?: { incoming?: { complete: boolean } | null; remove?(): void; close(): void } | null;
}

export interface Route {
  /** Both are empty for a Unix socket. */
  readonly local: Partial<AddressInfo>;
  readonly remote: Partial<AddressInfo>;
  /** Null for a node, whose requests get their latencies and faults from the simulator. */
  readonly latencyMs: number | null;
}

/** A writer waits while its peer has left so much unread. */
const WINDOW_BYTES = 1 << 20;
/** What `shutdown` returns when it has nothing to wait for. */
const DONE = 1;

export function systemError(syscall: string, code: string, about = ""): Error {
  return Object.assign(new Error(`${syscall} ${code} ${about}`.trim()), { code, syscall });
}

export function handleOf(socket: unknown): MemoryHandle | undefined {
  const handle = (socket as InnerSocket)._handle;
  return handle instanceof MemoryHandle ? handle : undefined;
}

export class MemoryHandle {
  reading = false;
  bytesRead = 0;
  bytesWritten = 0;
  /** Ends the socket when its owner has ended. */
  onAbandoned: (socket: InnerSocket) => void = discard;
  readonly #socket: InnerSocket;
  /** A mocking library lends the handle to a socket of its own, which is the one that the client has. */
  #front: InnerSocket;
  readonly #route: Route;
  #peer: MemoryHandle | undefined;
  #owner!: Surroundings;
  #scope!: Scope;
  #disown: (() => void) | undefined;
  #idleTimer: Wait | undefined;
  #unreadBytes = 0;
  #blockedWrite: (() => void) | undefined;
  /** What makes the socket emit `close`, while that is due. */
  #onClosed: (() => void) | undefined;
  #isShutDown = false;
  #isClosed = false;

  constructor(socket: InnerSocket, owner: Surroundings, route: Route) {
    this.#socket = this.#front = socket;
    this.#route = route;
    socket._handle = this;
    this.belongTo(owner);
  }

  get owner(): Surroundings {
    return this.#owner;
  }

  belongTo(owner: Surroundings): void {
    this.#owner = owner;
    this.#scope = scopeIn(owner);
    this.#disown?.();
    // Not at once, as a crash can come amid a call of this socket.
    this.#disown = owner.onEnd(() => void Promise.resolve().then(() => this.#abandon()));
  }

  /** Gives a socket that is not connected yet back to the runtime. */
  release(): void {
    this.#idleTimer?.cancel();
    this.#disown?.();
    this.#socket._handle = null;
    this.#socket.setTimeout(this.#socket.timeout ?? 0);
  }

  /** Makes the socket the other end of this connection. */
  pairWith(socket: InnerSocket, owner: Surroundings): MemoryHandle {
    const { local, remote, latencyMs } = this.#route;
    this.#peer = new MemoryHandle(socket, owner, { local: remote, remote: local, latencyMs });
    this.#peer.#peer = this;
    return this.#peer;
  }

  /** Calls `act` after the time that a packet takes. */
  afterTravel(act: () => void): void {
    const { main } = this.#owner;
    if (!main.isOver) main.after(this.#route.latencyMs ?? 0, act);
  }

  /** Calls `act` in the owner, once that can run, unless the socket is closed by then. */
  notify(act: () => void): void {
    this.#owner.deliver(() => this.#isClosed || this.#scope(act));
  }

  /** Restarts the socket's idle timeout. */
  touch(front: InnerSocket = this.#front): void {
    this.#front = front;
    this.#idleTimer?.cancel();
    if (!front.timeout || this.#isClosed || this.#owner.hasEnded) return;
    this.#idleTimer = this.#owner.after(
      front.timeout,
      () => this.#scope(() => front.emit("timeout")),
    );
    this.#idleTimer.keep(false);
  }

  write(chunks: readonly Uint8Array[], done: () => void): void {
    const bytes = Buffer.concat(chunks);
    const peer = this.#peer as MemoryHandle;
    this.bytesWritten += bytes.length;
    this.#pass(true, () => this.afterTravel(() => peer.#receive(bytes)));
    peer.#unreadBytes += bytes.length;
    if (peer.#unreadBytes > WINDOW_BYTES) this.#blockedWrite = done;
    else if (!this.#owner.hasEnded) done();
  }

  /** Makes the other end fail. */
  resetPeer(error: Error = systemError("read", "ECONNRESET")): void {
    const peer = this.#peer;
    this.afterTravel(() => peer?.notify(() => peer.#socket.destroy(error)));
  }

  readStart(): number {
    const peer = this.#peer;
    if (peer === undefined) return 0;
    this.#unreadBytes = peer.bytesWritten - this.bytesRead;
    const done = peer.#blockedWrite;
    if (done === undefined || this.#unreadBytes > WINDOW_BYTES) return 0;
    peer.#blockedWrite = undefined;
    this.afterTravel(() => peer.notify(done));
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
    this.#owner.deliver(() => this.#sendEnd());
    return DONE;
  }

  close(closed: () => void = () => {}): void {
    this.#isClosed = true;
    this.#idleTimer?.cancel();
    const owner = this.#owner;
    this.#onClosed = closed;
    if (owner.hasEnded) return;
    this.shutdown();
    // In a later turn, so that the socket's error comes first.
    owner.after(0, () => {
      this.#disown?.();
      this.#scope(closed);
    });
  }

  #pass(isLeaving: boolean, act: () => void): void {
    if (this.#route.latencyMs === null) this.#owner.deliver(act);
    else this.#owner.pass({ isLeaving, isWrite: isLeaving }, act);
  }

  #receive(bytes: Buffer): void {
    if (this.#isClosed) return this.resetPeer();
    this.#pass(false, () => {
      if (this.#isClosed) return;
      this.bytesRead += bytes.length;
      this.touch();
      this.#scope(() => this.reading = this.#socket.push(bytes));
      if (this.reading) this.readStart();
    });
  }

  #sendEnd(): void {
    const peer = this.#peer;
    if (peer === undefined) return;
    if (this.#isClosed && peer.#blockedWrite !== undefined) this.resetPeer();
    if (this.#isShutDown) return;
    this.#isShutDown = true;
    this.afterTravel(() =>
      peer.notify(() => {
        peer.#socket.push(null);
        peer.#socket.read(0);
      })
    );
  }

  /** The operating system closes what a dead process has left open. */
  #abandon(): void {
    if (!this.#owner.hasEnded) return;
    this.#isClosed = true;
    this.#sendEnd();
    // In the dead owner, so that whatever a pool starts next is dead too.
    this.#scope(() => {
      for (const socket of new Set([this.#front, this.#socket])) this.onAbandoned(socket);
      nextTick(() => this.#onClosed?.());
    });
  }
}

/** Frees a socket, and tells no listener but the pool of its `http.Agent`, which outlives a process. */
function discard(socket: InnerSocket): void {
  const { emit, _server: server } = socket;
  socket.emit = () => false;
  if (server && !socket.destroyed) server._connections--;
  socket._server = null;
  socket.destroy();
  Reflect.apply(emit, socket, ["agentRemove"]);
  // An HTTP parser is never collected, and would keep the whole run in memory.
  runs.run(undefined, () => promises.scheduler.yield()).then(() => {
    socket.parser?.remove?.();
    socket.parser?.close();
    socket.parser = null;
  });
}
