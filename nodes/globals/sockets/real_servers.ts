/**
 * Handles servers that cannot be simulated and need a real port. Such a server is closed when its
 * process ends. Code whose run or process has already ended gets no port at all.
 */
import dgram from "node:dgram";
import type { AddressInfo, Server } from "node:net";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { promises } from "../builtins.ts";
import { callingSandbox } from "../real_work/races.ts";
import { type Real, wrap } from "../routing.ts";
import { sandboxContext } from "../sandbox_context.ts";
import { realPorts } from "./real_sockets.ts";
import { noteServer } from "./server_use.ts";

/**
 * Replaces the port in a server's name. A real port may differ between seeds; the name must not.
 */
const REAL_PLACE = "a real port";

const never = (): Promise<never> => new Promise(() => {});

export function isDead(sandbox: Sandbox | undefined): boolean {
  return sandbox !== undefined && (sandbox.hasEnded || sandbox.isOver);
}

/**
 * Calls `close` when the process ends, and returns a function that cancels this. A server of the
 * user's function itself stays open, because it may serve all seeds.
 */
function endWithProcess(sandbox: Sandbox, close: () => void): () => void {
  return sandbox.processName === undefined ? () => {} : sandbox.onEnd(close);
}

function warnOfPort({ live, realWork }: Sandbox, call: string, advice: string): void {
  realWork.hasRealSockets = true;
  live.warnings.add(
    "real-port",
    `Seed ${live.scenario.seed} has opened a real port, as ${call} cannot work in memory. What arrives ` +
      `there has no virtual time and no faults, and the run's fetch does not reach it. ${advice}`,
    call,
  );
}

export function noteRealServer(
  server: Server & { closeAllConnections?(): void },
  sandbox: Sandbox | undefined,
): void {
  server.prependOnceListener("listening", () => {
    const port = (server.address() as AddressInfo)?.port;
    realPorts.set(port, sandbox !== undefined);
    server.once("close", () => realPorts.delete(port));
  });
  if (sandbox === undefined) return;
  noteServer(sandbox, REAL_PLACE, "listened");
  server.once("connection", () => noteServer(sandbox, REAL_PLACE, "served"));
  endWithProcess(sandbox, () => {
    server.close();
    server.closeAllConnections?.();
  });
}

export function noteRealDenoServer(server: Deno.HttpServer, isInRun: boolean): Deno.HttpServer {
  const { port } = server.addr as Deno.NetAddr;
  realPorts.set(port, isInRun);
  server.finished = server.finished.finally(() => realPorts.delete(port));
  return server;
}

/** Calls the real `Deno.serve` for code in a run, warns of it, and closes it with its process. */
export function serveOnRealPort(
  sandbox: Sandbox,
  serve: Real,
  options: Deno.ServeOptions,
  handler: Deno.ServeHandler,
): Deno.HttpServer {
  const ending = new AbortController();
  const abort = (): void => ending.abort();
  const noting: Deno.ServeHandler = (request, info) => {
    noteServer(sandbox, REAL_PLACE, "served");
    return handler(request, info);
  };
  const { onListen = () => {}, signal } = options;
  const server = serve({ ...options, onListen, signal: ending.signal }, noting) as Deno.HttpServer;
  const need = "cert" in options ? "TLS" : "this transport";
  warnOfPort(sandbox, `Deno.serve with ${need}`, "Serve plain HTTP on a port in this test");
  noteServer(sandbox, REAL_PLACE, "listened");
  signal?.addEventListener("abort", abort);
  const { shutdown, finished } = noteRealDenoServer(server, true);
  const forget = endWithProcess(sandbox, () => {
    abort();
    // Hold virtual time until the server has closed, because a restart may need the same port.
    sandbox.main.hold(finished);
  });
  server.finished = finished.then(() => new Promise((resolve) => sandbox.deliver(resolve)));
  server.shutdown = () => {
    // Cancel the abort at the process's end: after a shutdown, it makes Deno throw uncaught.
    forget();
    return shutdown();
  };
  return server;
}

/**
 * Returns a listener that never receives anything, for code whose sandbox has ended. Throwing an
 * error there instead could end the test runner.
 */
function idleListener(addr: object): object {
  const nothing = (): void => {};
  return {
    addr,
    accept: never,
    receive: never,
    send: never,
    close: nothing,
    ref: nothing,
    unref: nothing,
    [Symbol.dispose]: nothing,
    [Symbol.asyncIterator]: () => ({ next: never }),
  };
}

function denoListen(name: string): ProxyHandler<Real> {
  return {
    apply(real, self, args) {
      const sandbox = callingSandbox();
      if (isDead(sandbox)) return idleListener(args[0]);
      const listener = Reflect.apply(real, self, args) as Deno.Listener;
      if (sandbox === undefined) return listener;
      warnOfPort(sandbox, `Deno.${name}`, "Use Deno.serve or node:net, or mock it");
      endWithProcess(sandbox, () => {
        try {
          listener.close();
          // Wait one real turn: Deno frees the port only when it has dropped the pending accept.
          sandbox.main.hold(sandboxContext.run(undefined, () => promises.scheduler.yield()));
        } catch (error) {
          // `BadResource` only means that the application has already closed the listener.
          if (!(error instanceof Deno.errors.BadResource)) throw error;
        }
      });
      return listener;
    },
  };
}

const BIND: ProxyHandler<Real> = {
  apply(real, socket: dgram.Socket, args) {
    const sandbox = callingSandbox();
    if (isDead(sandbox)) return socket;
    Reflect.apply(real, socket, args);
    // `send` and `connect` bind implicitly with these options. Such a client socket may live in a
    // module and serve all seeds, so it is left open.
    const isClient = args[0]?.port === 0 && args[0].exclusive;
    if (sandbox === undefined || isClient) return socket;
    warnOfPort(sandbox, "bind of node:dgram", "Mock it");
    const forget = endWithProcess(sandbox, () => socket.close());
    wrap(socket, "close", {
      apply(close, self, given) {
        forget();
        return Reflect.apply(close, self, given);
      },
    });
    return socket;
  },
};

/**
 * Wraps the ways to open a port that bypass `net.Server` and `Deno.serve`: UDP and `Deno.listen`.
 */
export function watchOtherServers(): void {
  wrap(dgram.Socket.prototype, "bind", BIND);
  if (!("Deno" in globalThis)) return;
  for (const name of ["listen", "listenTls", "listenDatagram"]) wrap(Deno, name, denoListen(name));
}
