/** A server that listens inside a run gets a port of that run, and none of the machine. */
import http from "node:http";
import net from "node:net";
import { nextTick, versions } from "node:process";
import tls from "node:tls";
import type { Surroundings } from "../../../lib/own_code/surroundings.ts";
import { liveRun, type Real, wrap } from "../routing.ts";
import {
  type Address,
  infoOf,
  isBlocked,
  isPort,
  keyOf,
  readArguments,
  textOf,
} from "./addresses.ts";
import { type InnerSocket, type MemoryHandle, systemError } from "./memory_handle.ts";
import { warnOfOptions } from "./options.ts";
import { isDead, noteRealServer } from "./real_servers.ts";
import { callingRun } from "../real_work/races.ts";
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
  /** Closed ones stay, so that a connection to a crashed process is refused within the run. */
  readonly listeners: Map<string, Listener>;
  /** The user's function and the processes, in the order in which they first asked for a free port. */
  readonly askers: (string | undefined)[];
}

/** Above those that Linux hands out, so that they hide no real server. */
const FREE_PORTS = { first: 61_000, count: 4_500, apart: 250 };
const LEFT_OPEN_MAX = 16;
const IS_DENO = "Deno" in globalThis;
/** Elsewhere, a `maxConnections` of 0 means no limit. */
const IS_ZERO_A_LIMIT = !IS_DENO && parseInt(versions.node) > 20;

const portsByRun = new WeakMap<Surroundings, Ports>();
const portsTaken = new WeakMap<Surroundings, number>();
/** The last servers that a user's function has not closed. It may start one once, for all its seeds. */
const leftOpen = new Map<string, Listener>();

/** Takes the place of the operating system's handle in a real `net.Server`. */
class Listener {
  /** Without it, a server's address is its path. */
  readonly getsockname: ((into: object) => void) | undefined;
  /** From an earlier run. It yields its port to a new server. */
  isInherited = false;
  readonly #server: InnerServer;
  readonly #key: string;
  /** Null while it accepts nothing. */
  #owner: Surroundings | null = null;
  #disown: (() => void) | undefined;

  /** `hasFreePort`: the run has chosen the port, so no other server is going to ask for it. */
  constructor(server: InnerServer, address: Address, readonly hasFreePort: boolean) {
    this.#server = server;
    this.#key = keyOf(address);
    server._handle = this;
    if (address.path) server._pipeName = address.path;
    else this.getsockname = (into) => void Object.assign(into, infoOf(address));
  }

  get isOpen(): boolean {
    return this.#owner !== null;
  }

  openIn(owner: Surroundings): void {
    this.#owner = owner;
    this.isInherited = leftOpen.delete(this.#key);
    portsOf(owner).listeners.set(this.#key, this);
    noteServer(owner, this.#key, "listened");
    this.#disown = owner.onEnd(() => {
      this.#owner = null;
      if (owner.processName !== undefined) return this.discard();
      leftOpen.get(this.#key)?.discard();
      const [oldest] = leftOpen.set(this.#key, this).values();
      if (leftOpen.size > LEFT_OPEN_MAX) oldest?.discard();
    });
  }

  /** False if the connection is refused. */
  accept(client: MemoryHandle): boolean {
    if (this.#owner === null) return false;
    const [owner, server] = [this.#owner, this.#server];
    noteClient(owner, this.#key, server, accept(server, owner, client));
    return this.isOpen;
  }

  /**
   * Ends the server's own timer, by a `close` that waits for a connection and so tells nobody. The server
   * keeps its address: supertest would start one without an address again, outside its process.
   */
  discard(): void {
    this.close();
    // The sockets are discarded in the next microtask. That must come first, or idle ones would close aloud.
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

function portsOf({ main }: Surroundings): Ports {
  const ports = portsByRun.get(main) ?? { listeners: new Map(), askers: [] };
  portsByRun.set(main, ports);
  return ports;
}

/** What listens at the address in this run, or has done so. */
export function listenerAt(run: Surroundings, address: Address): Listener | undefined {
  return portsOf(run).listeners.get(keyOf(address));
}

export function leftOpenAt(address: Address): Listener | undefined {
  return leftOpen.get(keyOf(address));
}

/** Gives the server the other end of the client's connection, and returns that. */
export function accept(given: net.Server, owner: Surroundings, client: MemoryHandle): net.Socket {
  const server = given as InnerServer;
  const { allowHalfOpen, highWaterMark } = server;
  const options = { allowHalfOpen, highWaterMark };
  const socket = new net.Socket(options) as InnerSocket;
  client.pairWith(socket, owner).notify(() => {
    if (!admits(server, socket)) return void socket.destroy();
    if (server.pauseOnConnect) socket.pause();
    server._connections++;
    server.emit("connection", Object.assign(socket, { server, _server: server }));
    if (server instanceof http.Server) limitRequests(server, socket, owner);
  });
  return socket;
}

/** Applies `maxConnections` and `blockList`. Only Node.js tells of a connection that it drops. */
function admits(server: InnerServer, socket: net.Socket): boolean {
  const { localAddress, localPort, localFamily, remoteAddress, remotePort, remoteFamily } = socket;
  const max = server.maxConnections ?? Infinity;
  const isFull = server._connections >= max && (max !== 0 || IS_ZERO_A_LIMIT);
  if (isFull && !IS_DENO) {
    const ends = { localAddress, localPort, localFamily, remoteAddress, remotePort, remoteFamily };
    server.emit("drop", ends);
  }
  return !isFull && !isBlocked(server, remoteAddress);
}

/** A process gets the same ports after each restart, so its clients find it again. */
function freePort(run: Surroundings): number {
  const { listeners, askers } = portsOf(run);
  const { first, count, apart } = FREE_PORTS;
  if (!askers.includes(run.processName)) askers.push(run.processName);
  for (let tries = 0; tries < count; tries++) {
    const taken = portsTaken.get(run) ?? 0;
    portsTaken.set(run, taken + 1);
    const port = first + (askers.indexOf(run.processName) * apart + taken) % count;
    if (!listeners.get(keyOf({ port }))?.isOpen && !leftOpen.has(keyOf({ port }))) return port;
  }
  throw new RangeError(`A run has only ${count} free ports for its servers`);
}

/** TLS and HTTP/2 are native code, which needs a real socket. The runtime also words what is wrong. */
function canBeSimulated(server: InnerServer, address: Address): boolean {
  return !(server instanceof tls.Server) && !("updateSettings" in server) && !server._handle &&
    !["fd", "handle", "_handle"].some((name) => name in address) && isPort(address.port);
}

/** Returns an error if the address is in use. */
export function listenInMemory(run: Surroundings, given: net.Server, asked: Address): Error | null {
  const server = given as InnerServer;
  leftOpenAt(asked)?.discard();
  const address = asked.path && !asked.port
    ? asked
    : { host: asked.host || "::", port: Number(asked.port) || freePort(run) };
  const other = listenerAt(run, address);
  if (other?.isInherited) other.discard();
  if (other?.isOpen) {
    const why = `${textOf(address)}: all processes of a run share its ports`;
    return systemError("listen", "EADDRINUSE", why);
  }
  const listener = new Listener(server, address, !asked.path && !Number(asked.port));
  listener.openIn(run);
  nextTick(() => {
    if (listener.isOpen) server.emit("listening");
    stopRealTimeouts(server, () => server._handle instanceof Listener);
  });
  return null;
}

const LISTEN: ProxyHandler<Real> = {
  apply(real, server: InnerServer, args) {
    const [asked, callback] = readArguments(args);
    const run = callingRun();
    if (isDead(run)) return server;
    if (server._handle instanceof Listener && !server._handle.isOpen) {
      server._handle.close();
      server._handle = null;
    }
    if (run === undefined || !canBeSimulated(server, asked)) {
      leftOpenAt(asked)?.discard();
      noteRealServer(server, run);
      return Reflect.apply(real, server, args);
    }
    warnOfOptions(run, "listen", asked);
    if (callback !== null) server.once("listening", callback);
    if (asked.signal?.aborted) nextTick(() => server.close());
    else asked.signal?.addEventListener("abort", () => server.close());
    const inUse = listenInMemory(run, server, asked);
    if (inUse !== null) nextTick(() => server.emit("error", inUse));
    return server;
  },
};

/** Deno would emit `close` from a real timer, which virtual time overtakes. This is what Node.js does. */
const CLOSE_IF_DRAINED: ProxyHandler<Real> = {
  apply(real, server: InnerServer, args) {
    if (liveRun() === undefined) Reflect.apply(real, server, args);
    else if (!server._handle && server._connections === 0) nextTick(() => server.emit("close"));
  },
};

export function routeServers(): void {
  wrap(net.Server.prototype, "_emitCloseIfDrained", CLOSE_IF_DRAINED);
  wrap(net.Server.prototype, "listen", LISTEN);
}
