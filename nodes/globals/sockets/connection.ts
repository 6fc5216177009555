/**
 * Ties a socket to the sandbox that owns it. The socket times out and closes in virtual time, and
 * ends with its owner.
 */
import type { Socket } from "node:net";
import { nextTick } from "node:process";
import type { Wait } from "../../../lib/own_code/live_run.ts";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { promises } from "../builtins.ts";
import { type Scope, scopeIn } from "../routing.ts";
import { sandboxContext } from "../sandbox_context.ts";

/** A `net.Socket` with the undocumented fields that both Node.js and Deno have. */
export interface InnerSocket extends Socket {
  _handle: unknown;
  _server?: { _connections: number } | null;
  connecting: boolean;
  timeout?: number;
  parser?: { incoming?: { complete: boolean } | null; remove?(): void; close(): void } | null;
}

export abstract class Connection {
  /** Disposes of the socket after the sandbox that owns it has ended. */
  onAbandoned: (socket: InnerSocket) => void = discard;
  #owner!: Sandbox;
  #scope!: Scope;
  #disown: (() => void) | undefined;
  #idleTimer: Wait | undefined;
  /** The callbacks that make closing sockets emit "close". A lent handle has two sockets. */
  readonly #onClosed: (() => void)[] = [];

  get owner(): Sandbox {
    return this.#owner;
  }

  setOwner(owner: Sandbox): void {
    this.#owner = owner;
    this.#scope = scopeIn(owner);
    this.disown();
    // Abandon the socket in a microtask, because the crash may come inside one of its own calls.
    this.#disown = owner.onEnd(() => {
      Promise.resolve().then(() => this.#owner.hasEnded && this.abandon());
    });
  }

  /** Is called after the owner has ended. */
  protected abstract abandon(): void;

  protected disown(): void {
    this.#disown?.();
  }

  /** Runs the callback in the owner's sandbox. */
  protected scope(callback: () => unknown): void {
    this.#scope(callback);
  }

  protected startIdleTimer(socket: InnerSocket): void {
    if (!socket.timeout || this.#owner.hasEnded) return;
    const onIdle = (): void => this.#scope(() => socket.emit("timeout"));
    this.#idleTimer = this.#owner.after(socket.timeout, onIdle);
    this.#idleTimer.keepAlive(false);
  }

  protected stopIdleTimer(): void {
    this.#idleTimer?.cancel();
  }

  /** Lets the socket emit "close" in a later turn, so that its "error" event comes first. */
  protected finishClosing(closed: () => void): void {
    this.#onClosed.push(closed);
    if (this.#owner.hasEnded) return;
    this.#owner.after(0, () => {
      this.disown();
      this.#scope(closed);
    });
  }

  protected disposeOf(sockets: Iterable<InnerSocket>): void {
    // Run this in the ended sandbox, so that nothing which a pool starts in response can run.
    this.#scope(() => {
      for (const socket of sockets) this.onAbandoned(socket);
      nextTick(() => this.#onClosed.forEach((closed) => closed()));
    });
  }
}

/**
 * Destroys a socket without notifying its listeners. Only the pool of its `http.Agent` is told,
 * because the agent outlives the process.
 */
function discard(socket: InnerSocket): void {
  const { emit, _server: server } = socket;
  socket.emit = () => false;
  if (server && !socket.destroyed) server._connections--;
  socket._server = null;
  socket.destroy();
  Reflect.apply(emit, socket, ["agentRemove"]);
  // Close the HTTP parser by hand. It is never garbage-collected, and would retain the whole run.
  sandboxContext.run(undefined, () => promises.scheduler.yield()).then(() => {
    socket.parser?.remove?.();
    socket.parser?.close();
    socket.parser = null;
  });
}
