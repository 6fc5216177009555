/**
 * Reports every use of a real socket in a run: with a warning, or with a failure under
 * `realSockets: "fail"`.
 */
import dgram from "node:dgram";
import http2 from "node:http2";
import { liveSandbox, type Real, wrap } from "../routing.ts";
import { type Address, addressOf, textOf } from "./addresses.ts";

/** The ports of this program's real servers. The value is true if a run started the server. */
export const realPorts = new Map<number, boolean>();

export function isRealPort({ port }: Address): boolean {
  return realPorts.has(Number(port));
}

/**
 * Reports that the calling code uses a real socket to `address`. Returns the error to fail the
 * socket with if `realSockets` forbids that or the code's process has ended, and otherwise null.
 */
export function refusalOf(address: string): Error | null {
  const sandbox = liveSandbox();
  if (sandbox === undefined) return null;
  const { scenario: { seed }, warnings } = sandbox.live;
  const advice =
    "If that is your server, let it listen inside the function, without TLS or HTTP/2, " +
    "and await that. If it is another service, mock it";
  if (sandbox.main.allowsRealSockets && !sandbox.hasEnded) {
    sandbox.realWork.hasRealSockets = true;
    // Servers that runs start share one warning, because each run may get a different port.
    const isOwn = realPorts.get(Number(address.replace(/^(localhost|127\.0\.0\.1|\[::1\]):/, "")));
    warnings.add(
      "real-socket",
      `Seed ${seed} has used a real socket to ${address}. What happens there is real: it has no virtual ` +
        `time and no faults, and its own calls go out. ${advice}. realSockets: "fail" forbids such sockets`,
      isOwn ? "own server" : address,
    );
    return null;
  }
  const error = new Error(`A real socket to ${address} is forbidden by realSockets. ${advice}`);
  // Fail the run directly as well, because the application may catch the error.
  sandbox.fail(error);
  return error;
}

/** Returns a handler that reports each call from a run as a use of a real socket. */
export function watched(targetOf: (args: never, self: never) => string): ProxyHandler<Real> {
  const check = (args: unknown[], self?: unknown): void => {
    const refusal = liveSandbox() && refusalOf(targetOf(args as never, self as never));
    if (refusal) throw refusal;
  };
  return {
    apply(real, self, args) {
      check(args, self);
      return Reflect.apply(real, self, args);
    },
    construct(real, args, derived) {
      check(args);
      return Reflect.construct(real, args, derived);
    },
  };
}

/**
 * Returns the destination of a UDP `send`. Its numeric arguments are an offset and a length, or a
 * port, or all three. So an odd count means that a port is given.
 */
function datagramAddress([, ...args]: unknown[], socket: dgram.Socket): string {
  const numbers = args.filter((each) => /^\d+$/.test(String(each))).map(Number);
  const { address, port } = numbers.length % 2 === 0
    ? socket.remoteAddress()
    : { address: args[numbers.length], port: numbers.at(-1) as number };
  return `${textOf({ host: typeof address === "string" ? address : null, port })} (UDP)`;
}

/**
 * Checks each request of an HTTP/2 session. A session bypasses its socket's `write`, and may have
 * been opened before the run.
 */
const CONNECT_HTTP2: ProxyHandler<Real> = {
  apply(real, self, args) {
    const session = Reflect.apply(real, self, args) as object;
    const [authority] = args;
    const target = () =>
      textOf(URL.canParse(authority) ? addressOf(new URL(authority)) : authority);
    wrap(session, "request", watched(target));
    return session;
  },
};

/** Wraps the clients that bypass `net.Socket`: UDP, HTTP/2, and Deno's own. */
export function watchOtherSockets(): void {
  wrap(dgram.Socket.prototype, "send", watched(datagramAddress));
  wrap(http2, "connect", CONNECT_HTTP2);
  if (!("Deno" in globalThis)) return;
  const ofDeno = watched(([options]: [Deno.ConnectOptions]) =>
    textOf({ ...options, host: options.hostname ?? null })
  );
  for (const name of ["connect", "connectTls", "connectQuic"]) wrap(Deno, name, ofDeno);
  const ofUrl = watched(([url]: [string]) => new URL(url).host);
  for (const name of ["WebSocket", "WebSocketStream", "WebTransport", "EventSource"]) {
    wrap(globalThis, name, ofUrl);
  }
}
