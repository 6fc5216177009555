/** Makes a server that listens inside a run use an in-memory port, not a port of the machine. */
import http from "node:http";
import net from "node:net";
import { nextTick } from "node:process";
import tls from "node:tls";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { liveSandbox, type Real, wrap } from "../routing.ts";
import {
  type Address,
  infoOf,
  isBlocked,
  isPort,
  keyOf,
  readArguments,
  textOf,
} from "./addresses.ts";
import type { InnerSocket } from "./connection.ts";
import { type MemoryHandle, systemError } from "./memory_handle.ts";
import { warnOfOptions } from "./options.ts";
import { isDead, noteRealServer } from "./real_servers.ts";
import { callingSandbox } from "../real_work/races.ts";
import { limitRequests, stopRealTimeouts } from "./request_timeouts.ts";
import { noteClient, noteServer } from "./server_use.ts";

interface InnerServer extends net.Server {
  _handle: unknown;
  _connections: number;
  _pipeName?: string;
  readonly allowHalfOpen: boolean;
  readonly pauseOnConnect: boolean;
  readonly highWaterMark?: number;
}

interface Ports {
  /**
   * The run's listeners by address. Closed ones stay listed, so that a connection to a crashed
   * process is refused instead of going to the real network.
   */
  readonly listeners: Map<string, Listener>;
  /**
   * The names of the processes, in the order in which they first asked for a free port. Undefined
   * is the user's function.
   */
  readonly requesters: (string | undefined)[];
}

/**
 * The ports for `listen(0)`. They lie above Linux's ephemeral ports, so they hide no real server.
 * Each process starts at its own offset, `apart` ports after the previous one.
 */
const FREE_PORTS = { first: 61_000, count: 4_500, apart: 250 };
const LEFT_OPEN_MAX = 16;
const IS_DENO = "Deno" in globalThis;

const portsByRun = new WeakMap<Sandbox, Ports>();
const portsTaken = new WeakMap<Sandbox, number>();
/**
 * The most recent servers that the user's function left open when its run ended, by address. A test
 * may start a server once and use it in all seeds.
 */
const leftOpen = new Map<string, Listener>();

/**
 * An in-memory listening port. It replaces the operating system's handle in a real `net.Server`.
 */
class Listener {
  /** Reports the TCP address. Undefined for a Unix socket, whose server then reports its path. */
  readonly getsockname: ((into: object) => void) | undefined;
  /** True if an earlier run left this server open. A new server may then take over its port. */
  isInherited = false;
  readonly #server: InnerServer;
  readonly #key: string;
  /** The sandbox in which the server listens. Null while it accepts no connections. */
  #owner: Sandbox | null = null;
  #disown: (() => void) | undefined;

  /** `hasFreePort` is true if the run chose the port, so no other server will ask for that port. */
  constructor(server: InnerServer, address: Address, readonly hasFreePort: boolean) {
    this.#server = server;
    this.#key = keyOf(address);
    server._handle = this;
    if (address.path) {
      server._pipeName = address.path;
    } else {
      this.getsockname = (into) => {
        Object.assign(into, infoOf(address));
      };
    }
  }

  get isOpen(): boolean {
    return this.#owner !== null;
  }

  openIn(owner: Sandbox): void {
    this.#owner = owner;
    this.isInherited = leftOpen.delete(this.#key);
    portsOf(owner).listeners.set(this.#key, this);
    noteServer(owner, this.#key, "listened");
    this.#disown = owner.onEnd(() => {
      this.#owner = null;
      if (owner.processName !== undefined) return this.discard();
      leftOpen.get(this.#key)?.discard();
      leftOpen.set(this.#key, this);
      const [oldest] = leftOpen.values();
      if (leftOpen.size > LEFT_OPEN_MAX) oldest?.discard();
    });
  }

  /** Connects a client's in-memory socket to this server. Returns false if the server is closed. */
  accept(client: MemoryHandle): boolean {
    if (this.#owner === null) {
      const { http, processName } = client.owner;
      http.addError(processName, `the connection to ${this.#key} was refused`);
      return false;
    }
    const owner = this.#owner;
    const socket = accept(this.#server, owner, client);
    noteClient(owner, this.#key, this.#server, [client, socket]);
    return this.isOpen;
  }

  /**
   * Closes the server silently, to stop its internal timer. A fake open connection keeps `close`
   * from emitting its event. The server keeps its address, because supertest would otherwise start
   * it again, outside its process.
   */
  discard(): void {
    this.close();
    // Wait two microtasks. The sockets are discarded in the first, and that must come before
    // `close`, or the idle ones would emit events.
    Promise.resolve().then(() => {}).then(() => {
      const server = this.#server;
      if (server._handle !== this) return;
      server._connections++;
      server.close();
      server._connections--;
      server._handle = this;
    });
  }

  close(): void {
    this.#owner = null;
    this.#disown?.();
    if (leftOpen.get(this.#key) === this) leftOpen.delete(this.#key);
  }

  ref(): void {}

  unref(): void {}
}

function portsOf({ main }: Sandbox): Ports {
  const ports = portsByRun.get(main) ?? { listeners: new Map(), requesters: [] };
  portsByRun.set(main, ports);
  return ports;
}

/** Returns the listener that has the address in this run, even if it has closed since. */
export function listenerAt(sandbox: Sandbox, address: Address): Listener | undefined {
  return portsOf(sandbox).listeners.get(keyOf(address));
}

export function leftOpenAt(address: Address): Listener | undefined {
  return leftOpen.get(keyOf(address));
}

/** Creates the server's end of a client's connection, gives it to the server, and returns it. */
export function accept(given: net.Server, owner: Sandbox, client: MemoryHandle): net.Socket {
  const server = given as InnerServer;
  const { allowHalfOpen, highWaterMark } = server;
  const options = { allowHalfOpen, highWaterMark };
  const socket = new net.Socket(options) as InnerSocket;
  client.pairWith(socket, owner).notify(() => {
    if (!admits(server, socket)) {
      socket.destroy();
      return;
    }
    if (server.pauseOnConnect) socket.pause();
    server._connections++;
    server.emit("connection", Object.assign(socket, { server, _server: server }));
    if (server instanceof http.Server) limitRequests(server, socket, owner);
  });
  return socket;
}

/** True if `maxConnections` and `blockList` allow the connection. Only Node.js emits "drop". */
function admits(server: InnerServer, socket: net.Socket): boolean {
  const { localAddress, localPort, localFamily, remoteAddress, remotePort, remoteFamily } = socket;
  const max = server.maxConnections ?? Infinity;
  // In Deno, 0 means no limit.
  const isFull = server._connections >= max && !(IS_DENO && max === 0);
  if (isFull && !IS_DENO) {
    const ends = { localAddress, localPort, localFamily, remoteAddress, remotePort, remoteFamily };
    server.emit("drop", ends);
  }
  return !isFull && !isBlocked(server, remoteAddress);
}

/**
 * Returns a free port. A process gets the same ports after each restart, so clients find it again.
 */
function freePort(sandbox: Sandbox): number {
  const { listeners, requesters } = portsOf(sandbox);
  const { first, count, apart } = FREE_PORTS;
  if (!requesters.includes(sandbox.processName)) requesters.push(sandbox.processName);
  for (let tries = 0; tries < count; tries++) {
    const taken = portsTaken.get(sandbox) ?? 0;
    portsTaken.set(sandbox, taken + 1);
    const port = first + (requesters.indexOf(sandbox.processName) * apart + taken) % count;
    if (!listeners.get(keyOf({ port }))?.isOpen && !leftOpen.has(keyOf({ port }))) return port;
  }
  throw new RangeError(`A run has only ${count} free ports for its servers`);
}

/**
 * True if the server can listen in memory. TLS and HTTP/2 are native code and need a real socket.
 * Invalid calls also go to the runtime, so that it throws its usual errors.
 */
function canBeSimulated(server: InnerServer, address: Address): boolean {
  return !(server instanceof tls.Server) && !("updateSettings" in server) && !server._handle &&
    !["fd", "handle", "_handle"].some((name) => name in address) && isPort(address.port);
}

/** Makes the server listen in memory. Returns an error if the address is in use, otherwise null. */
export function listenInMemory(sandbox: Sandbox, given: net.Server, asked: Address): Error | null {
  const server = given as InnerServer;
  leftOpenAt(asked)?.discard();
  const address = asked.path && !asked.port
    ? asked
    : { host: asked.host || "::", port: Number(asked.port) || freePort(sandbox) };
  const other = listenerAt(sandbox, address);
  if (other?.isInherited) other.discard();
  if (other?.isOpen) {
    const why = `${textOf(address)}: all processes of a run share its ports`;
    return systemError("listen", "EADDRINUSE", why);
  }
  const listener = new Listener(server, address, !asked.path && !Number(asked.port));
  listener.openIn(sandbox);
  nextTick(() => {
    if (listener.isOpen) server.emit("listening");
    stopRealTimeouts(server, () => server._handle instanceof Listener);
  });
  return null;
}

const LISTEN: ProxyHandler<Real> = {
  apply(real, server: InnerServer, args) {
    const [asked, callback] = readArguments(args);
    const sandbox = callingSandbox();
    if (isDead(sandbox)) return server;
    if (server._handle instanceof Listener && !server._handle.isOpen) {
      server._handle.close();
      server._handle = null;
    }
    if (sandbox === undefined || !canBeSimulated(server, asked)) {
      leftOpenAt(asked)?.discard();
      noteRealServer(server, sandbox);
      return Reflect.apply(real, server, args);
    }
    warnOfOptions(sandbox, "listen", asked);
    if (callback !== null) server.once("listening", callback);
    if (asked.signal?.aborted) nextTick(() => server.close());
    else asked.signal?.addEventListener("abort", () => server.close());
    const inUse = listenInMemory(sandbox, server, asked);
    if (inUse !== null) nextTick(() => server.emit("error", inUse));
    return server;
  },
};

/**
 * Emits a server's "close" on the next tick, as Node.js does. Deno would use a real timer, which
 * virtual time overtakes.
 */
const CLOSE_IF_DRAINED: ProxyHandler<Real> = {
  apply(real, server: InnerServer, args) {
    if (liveSandbox() === undefined) Reflect.apply(real, server, args);
    else if (!server._handle && server._connections === 0) nextTick(() => server.emit("close"));
  },
};

export function routeServers(): void {
  wrap(net.Server.prototype, "_emitCloseIfDrained", CLOSE_IF_DRAINED);
  wrap(net.Server.prototype, "listen", LISTEN);
}
