/**
 * Keeps the sockets of msw and nock in virtual time.
 *
 * These libraries take over a real `net.Socket`, and play the server themselves. For a request that
 * they let through, they open a second socket, and lend its handle to the first. The first socket
 * never connects, but its idle timer and the closing of its handle would take real time, and so
 * race with the run.
 */
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { wrap } from "../routing.ts";
import { Connection, type InnerSocket } from "./connection.ts";

const mocks = new WeakMap<InnerSocket, MockSocket>();

/** True if a mocking library has taken the socket over. It then replaces the socket's writes. */
export function isMocked(socket: InnerSocket): boolean {
  return Object.hasOwn(socket, "_writeGeneric");
}

export function mockOf(socket: InnerSocket): MockSocket | undefined {
  return mocks.get(socket);
}

export class MockSocket extends Connection {
  readonly #socket: InnerSocket;

  /** Takes a socket whose `connect` has just returned, so that it has a handle. */
  constructor(socket: InnerSocket, owner: Sandbox) {
    super();
    this.#socket = socket;
    this.setOwner(owner);
    mocks.set(socket, this);
    // The runtime and the library call `_unrefTimer` whenever the socket is active.
    Object.assign(socket, { _unrefTimer: () => this.touch() });
    // Replace the real idle timer that `net.connect` may have started.
    socket.setTimeout(socket.timeout ?? 0);
    socket.once("close", () => {
      this.stopIdleTimer();
      this.disown();
    });
    wrap(socket._handle as object, "close", {
      apply: (real, handle, [closed]) => {
        Reflect.apply(real, handle, [() => {}]);
        if (closed) this.finishClosing(closed);
      },
    });
    if ("Deno" in globalThis) imitateNode(socket);
  }

  /** Restarts the socket's idle timeout, in virtual time. */
  touch(): void {
    this.stopIdleTimer();
    if (!this.#socket.destroyed) this.startIdleTimer(this.#socket);
  }

  protected override abandon(): void {
    this.disposeOf([this.#socket]);
  }
}

/**
 * Adds what the libraries expect of Node.js, and Deno lacks. They disarm a handle on the event
 * "connectionAttempt". Without that event the socket would really connect, to this machine.
 */
function imitateNode(socket: InnerSocket): void {
  const handle = socket._handle as Record<string, unknown>;
  handle.onnewsession ??= () => {};
  handle.getALPNNegotiatedProtocol ??= () => false;
  socket.emit("connectionAttempt");
}
