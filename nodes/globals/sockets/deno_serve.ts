/**
 * Inside a run, `Deno.serve` starts an in-memory `node:http` server, which ends with its process.
 */
import http from "node:http";
import type { AddressInfo, Socket } from "node:net";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { liveSandbox, type Real, wrap } from "../routing.ts";
import { type Address, isPort } from "./addresses.ts";
import { answer } from "./deno_exchange.ts";
import { requestsInMemory } from "./deno_request.ts";
import { handleOf } from "./memory_handle.ts";
import { warnOfOptions } from "./options.ts";
import { isDead, noteRealDenoServer, serveOnRealPort } from "./real_servers.ts";
import { callingSandbox } from "../real_work/races.ts";
import { leftOpenAt, listenInMemory } from "./servers.ts";

interface Options extends Deno.ServeOptions {
  readonly hostname?: string;
  readonly port?: number;
  readonly path?: string;
  readonly handler?: Deno.ServeHandler;
}

/** Options that are left to the real `Deno.serve`, which needs a real socket or rejects them. */
const REAL_OPTIONS = ["cert", "key", "certFile", "keyFile", "alpnProtocols", "cid", "tunnel"];
/**
 * Options that make a `node:http` server act like `Deno.serve`: no timeouts, and larger headers.
 */
const LIKE_DENO = {
  headersTimeout: 0,
  requestTimeout: 0,
  keepAliveTimeout: 0,
  requireHostHeader: false,
  maxHeaderSize: 65_536,
};

function addrOf(server: http.Server, { host, port, path }: Address): Deno.Addr {
  if (path) return { transport: "unix", path };
  const bound = server.address() as AddressInfo | null;
  return {
    transport: "tcp",
    hostname: bound?.address ?? `${host}`,
    port: bound?.port ?? Number(port),
  };
}

/**
 * Returns a function that closes the server. Unlike `close`, it also ends connections that have
 * sent no request, or that become idle later.
 */
function closerOf(server: http.Server): () => void {
  const idle = new Set<Socket>();
  const onIdle = (socket: Socket): void => {
    if (server.listening && !socket.destroyed) idle.add(socket);
    else socket.destroy();
  };
  server.on("connection", (socket) => {
    // A socket that is discarded with its sandbox emits only "agentRemove", not "close".
    for (const event of ["close", "agentRemove"]) socket.on(event, () => idle.delete(socket));
    onIdle(socket);
  });
  server.prependListener("request", ({ socket }, reply) => {
    idle.delete(socket);
    reply.on("close", () => onIdle(socket));
  });
  return () => {
    server.close();
    for (const socket of idle) socket.destroy();
  };
}

function serveInMemory(
  sandbox: Sandbox,
  address: Address,
  options: Options,
  handler: Deno.ServeHandler,
): Deno.HttpServer {
  const server = http.createServer(LIKE_DENO);
  warnOfOptions(sandbox, "Deno.serve", options);
  const inUse = isDead(sandbox) ? null : listenInMemory(sandbox, server, address);
  if (inUse !== null) {
    const error = new Deno.errors.AddrInUse(`Address already in use (${inUse.message})`);
    throw Object.assign(error, { code: "EADDRINUSE" });
  }
  const addr = addrOf(server, address);
  const answers = new Set<Promise<void>>();
  server.on("request", (message, reply) => {
    const answering = answer({ addr, handler, onError: options.onError }, message, reply);
    answers.add(answering);
    answering.then(() => answers.delete(answering));
  });
  // A shutdown also waits for the handlers whose clients have gone, but an abort waits for none.
  const ended = new Promise((resolve) => server.once("close", resolve)).then(async () => {
    if (!options.signal?.aborted) await Promise.all(answers);
  });
  const finished = new Promise<void>((resolve) => ended.then(() => sandbox.deliver(resolve)));
  const close = closerOf(server);
  const shutdown = (): Promise<void> => {
    close();
    return ended;
  };
  options.signal?.addEventListener("abort", () => server.close().closeAllConnections());
  // There is no default `onListen`, as Deno's would print a line for every seed and restart.
  if (!isDead(sandbox)) options.onListen?.(addr);
  return {
    addr,
    finished,
    shutdown,
    ref() {},
    unref() {},
    [Symbol.asyncDispose]: shutdown,
  };
}

const SERVE: ProxyHandler<Real> = {
  apply(real, self, args) {
    const sandbox = callingSandbox();
    const options: Options = typeof args[0] === "function" ? {} : args[0] ?? {};
    const handler = [args[0], args[1], options.handler].find((each) => typeof each === "function");
    const { path, hostname, port } = options;
    const address: Address = path ? { path } : { host: hostname ?? "0.0.0.0", port: port ?? 8000 };
    if (handler === undefined) return Reflect.apply(real, self, args);
    const isReal = REAL_OPTIONS.some((name) => Reflect.get(options, name)) || !isPort(address.port);
    if (sandbox !== undefined && (isDead(sandbox) || !isReal)) {
      return serveInMemory(sandbox, address, options, handler);
    }
    leftOpenAt(address)?.discard();
    return sandbox === undefined
      ? noteRealDenoServer(Reflect.apply(real, self, args) as Deno.HttpServer, false)
      : serveOnRealPort(sandbox, real, options, handler);
  },
};

const UPGRADE: ProxyHandler<Real> = {
  apply(real, self, args) {
    const sandbox = liveSandbox();
    const [request, options] = args;
    const isInMemory = requestsInMemory.has(request) || handleOf(options?.socket ?? {});
    if (sandbox === undefined || !isInMemory) return Reflect.apply(real, self, args);
    const why =
      `Seed ${sandbox.live.scenario.seed} has called Deno.upgradeWebSocket, which cannot ` +
      "work in memory. Test that route outside a run";
    // Warn as well as throw, because the server would turn the error into a mere status 500.
    sandbox.live.warnings.add("websocket", why);
    throw new Deno.errors.NotSupported(why);
  },
};

export function routeDenoServe(): void {
  if (!("Deno" in globalThis)) return;
  wrap(Deno, "serve", SERVE);
  wrap(Deno, "upgradeWebSocket", UPGRADE);
}
