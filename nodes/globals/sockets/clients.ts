/**
 * Decides what a socket connects to: a simulated node, a server inside the run, or the real
 * network. All clients that build on `node:http` or undici pass through here, and so keep their own
 * pools, timeouts and retries.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { Buffer } from "node:buffer";
import http from "node:http";
import net from "node:net";
import tls from "node:tls";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { isWrapper, type Real, wrap } from "../routing.ts";
import {
  type Address,
  infoOf,
  isBlocked,
  type Options,
  readArguments,
  textOf,
} from "./addresses.ts";
import type { InnerSocket } from "./connection.ts";
import { handleOf, MemoryHandle, type Route, systemError } from "./memory_handle.ts";
import { isMocked, mockOf, MockSocket } from "./mock_socket.ts";
import { acceptAtNode } from "./node_server.ts";
import { warnOfSocket } from "./options.ts";
import { callingSandbox } from "../real_work/races.ts";
import { refusalOf } from "./real_sockets.ts";
import { listenerAt } from "./servers.ts";
import { mayBeInRun, untilKnown } from "./starting_servers.ts";
import { noteConnection } from "./undici.ts";

interface Chunk {
  readonly chunk: string | Uint8Array;
  readonly encoding: BufferEncoding;
}

/** The one-way latency between a client and a server in the run. Each connection draws its own. */
const LATENCY_MS = { least: 0.1, spread: 0.4 };
const CLIENT_PORTS = { first: 32_768, count: 28_000 };
const POOL = Symbol("pool");

/** The address that each socket connected to. A run may use a real connection opened before it. */
const realAddresses = new WeakMap<net.Socket, string>();
const pools = new WeakMap<Sandbox, number>();
let poolCount = 0;
/**
 * Code that runs inside this context cannot connect outside the run. Such a connection fails with
 * the stored error, and causes no warning.
 */
export const confined = new AsyncLocalStorage<Error>();

function originOf({ host, port }: Address): string {
  return `http://${host?.toLowerCase()}${Number(port) === 80 ? "" : `:${port}`}`;
}

function isInRun(sandbox: Sandbox, address: Address): boolean {
  return mayBeInRun(sandbox, address) || sandbox.nodeAt(`${originOf(address)}/`) !== undefined;
}

function routeTo({ network }: Sandbox, options: Options, isNode: boolean): Route {
  const freePort = CLIENT_PORTS.first + network.uint32() % CLIENT_PORTS.count;
  const latencyMs = isNode ? null : LATENCY_MS.least + LATENCY_MS.spread * network.float();
  if (options.path) return { local: {}, remote: {}, latencyMs };
  const remote = infoOf(options);
  const { localAddress: host = null, localPort } = options;
  const local = infoOf({ host, port: localPort || freePort, family: remote.family });
  return { local, remote, latencyMs };
}

/**
 * Connects a socket in memory. Calls `connectForReal` instead if the address turns out to belong to
 * neither a node nor a server of the run.
 */
function connectInRun(
  sandbox: Sandbox,
  given: net.Socket,
  address: Options,
  connectForReal: () => void,
): net.Socket {
  const socket = given as InnerSocket;
  const origin = originOf(address);
  const node = sandbox.nodeAt(`${origin}/`);
  const { timeout = 0 } = socket;
  if (socket.destroyed) Reflect.get(socket, "_undestroy").call(socket);
  // Stop the real idle timer that `net.connect` has started. A virtual one replaces it below.
  socket.setTimeout(0);
  const route = routeTo(sandbox, address, node !== undefined);
  const handle = new MemoryHandle(socket, sandbox, route);
  socket.setTimeout(timeout);
  socket.connecting = true;
  noteConnection(handle);
  const arrive = (late: readonly string[]): void => {
    if (handleOf(socket) !== handle) return;
    const listener = listenerAt(sandbox, address);
    const isKnown = node !== undefined || listener !== undefined;
    const tryAccept = (): boolean | undefined =>
      node === undefined ? listener?.accept(handle) : acceptAtNode(node, origin, handle);
    if (isKnown) warnOfSocket(sandbox, socket, address);
    if (isKnown && isBlocked(socket, route.remote.address)) {
      const error = systemError("connect", "ERR_IP_BLOCKED", textOf(address));
      handle.notify(() => socket.destroy(error));
    } else if (tryAccept()) {
      handle.notify(() => connected(socket));
    } else if (!isKnown && late.length === 0) {
      handle.notify(() => {
        handle.release();
        connectForReal();
      });
    } else {
      const why = late.length > 0 ? `: the start of ${late.join(", ")} has not returned` : "";
      const error = systemError("connect", "ECONNREFUSED", textOf(address) + why);
      const refuse = (): unknown => socket.destroy(Object.assign(error, infoOf(address)));
      // A refusal takes 1 ms. Otherwise a loop that retries at once would stop virtual time.
      sandbox.main.after(1, () => handle.notify(refuse));
    }
  };
  handle.afterLatency(() => node === undefined ? untilKnown(sandbox, address, arrive) : arrive([]));
  return socket;
}

function connected(socket: InnerSocket): void {
  socket.connecting = false;
  socket.emit("connect");
  socket.emit("ready");
}

/** True if a mocking library intercepts all connections, as msw and nock do. */
export function areSocketsMocked(): boolean {
  return !isWrapper(net.Socket.prototype.connect);
}

const CONNECT: ProxyHandler<Real> = {
  apply(real, socket: InnerSocket, args) {
    const [address, callback] = readArguments(args);
    const sandbox = callingSandbox();
    realAddresses.set(socket, textOf(address));
    if (sandbox === undefined) return Reflect.apply(real, socket, args);
    if (isMocked(socket)) {
      Reflect.apply(real, socket, args);
      noteConnection(new MockSocket(socket, sandbox));
      return socket;
    }
    const connectForReal = (): unknown => {
      const refusal = confined.getStore() ?? refusalOf(textOf(address));
      if (refusal === null) return Reflect.apply(real, socket, [address]);
      socket.connecting = true;
      Promise.resolve().then(() => sandbox.deliver(() => socket.destroy(refusal)));
      return socket;
    };
    if (callback) socket.once("connect", callback);
    return socket instanceof tls.TLSSocket || !isInRun(sandbox, address)
      ? connectForReal()
      : connectInRun(sandbox, socket, address, connectForReal);
  },
};

const WRITE: ProxyHandler<Real> = {
  apply(real, socket: InnerSocket, args) {
    const [isMany, data, encoding, done] = args;
    // While the socket is connecting, the runtime buffers the write and repeats this call later.
    if (socket.connecting || (callingSandbox() === undefined && !handleOf(socket))) {
      return Reflect.apply(real, socket, args);
    }
    const handle = handleOf(socket);
    if (handle === undefined) {
      const address = realAddressOf(socket);
      const refusal = address === undefined ? null : refusalOf(address);
      return refusal === null ? Reflect.apply(real, socket, args) : done(refusal);
    }
    const chunks: Chunk[] = isMany ? data : [{ chunk: data, encoding }];
    Object.assign(socket, { _pendingData: null });
    (mockOf(socket) ?? handle).touch(socket);
    handle.write(
      chunks.map(({ chunk, encoding }) =>
        typeof chunk === "string" ? Buffer.from(chunk, encoding) : chunk
      ),
      done,
    );
  },
};

/** Returns a real socket's remote address; undefined for standard streams and accepted sockets. */
function realAddressOf(socket: InnerSocket): string | undefined {
  if (!socket._handle || Reflect.get(socket, "server")) return undefined;
  const { remoteAddress: host, remotePort: port } = socket;
  return realAddresses.get(socket) ?? (host && port ? textOf({ host, port }) : undefined);
}

const SET_TIMEOUT: ProxyHandler<Real> = {
  apply(real, socket: InnerSocket, [ms, callback]) {
    Reflect.apply(real, socket, [ms, callback]);
    const connection = mockOf(socket) ?? handleOf(socket);
    if (connection === undefined) return socket;
    Reflect.apply(real, socket, [0]);
    socket.timeout = ms;
    connection.touch(socket);
    return socket;
  },
};

const RESET: ProxyHandler<Real> = {
  apply(real, socket: InnerSocket, args) {
    const handle = handleOf(socket);
    handle?.resetPeer();
    return handle === undefined ? Reflect.apply(real, socket, args) : socket.destroy();
  },
};

/** Refuses to start TLS on an in-memory connection, whose handle would make the runtime abort. */
const START_TLS: ProxyHandler<Real> = {
  apply(real, socket, args) {
    if (!args[0] || !handleOf(args[0])) return Reflect.apply(real, socket, args);
    throw new Error(
      "A connection within a run cannot carry TLS: let its server listen before the run",
    );
  },
};

/**
 * Gives each sandbox its own connection pool in an `http.Agent`. An agent pools by name, so this
 * wrapper tags the request's options, and `POOL_NAME` appends the tag to the name.
 */
const ADD_REQUEST: ProxyHandler<Real> = {
  apply(real, agent, [request, options, ...rest]) {
    const sandbox = callingSandbox();
    const address = { ...options, path: options.socketPath };
    if (sandbox !== undefined && (areSocketsMocked() || isInRun(sandbox, address))) {
      if (!pools.has(sandbox)) pools.set(sandbox, ++poolCount);
      const pool = `:pool ${pools.get(sandbox)}:`;
      options = { ...options, [POOL]: pool };
      const forget = sandbox.onEnd(() => {
        for (const name in agent.requests) if (name.includes(pool)) delete agent.requests[name];
      });
      request.once("socket", forget);
    }
    return Reflect.apply(real, agent, [request, options, ...rest]);
  },
};
const POOL_NAME: ProxyHandler<Real> = {
  apply: (real, agent, args) => Reflect.apply(real, agent, args) + (args[0]?.[POOL] ?? ""),
};

export function routeClients(): void {
  wrap(net.Socket.prototype, "connect", CONNECT);
  wrap(net.Socket.prototype, "_writeGeneric", WRITE);
  wrap(net.Socket.prototype, "setTimeout", SET_TIMEOUT);
  wrap(net.Socket.prototype, "resetAndDestroy", RESET);
  wrap(tls.TLSSocket.prototype, "_wrapHandle", START_TLS);
  wrap(http.Agent.prototype, "addRequest", ADD_REQUEST);
  wrap(http.Agent.prototype, "getName", POOL_NAME);
}
