/** Opens a node's port, with or without TLS. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { LastingServer } from "../http/lasting_server.ts";
import { CLOSE_MS_MAX, Port } from "../http/port.ts";
import { connectionServer } from "../http/serve_connection.ts";
import { ENVELOPE_HEADER } from "../rpc/messages.ts";
import { isFile } from "../storage/disk/kv_file.ts";
import { waitAtMost } from "../system/wait_at_most.ts";
import { StartError } from "./start_error.ts";
import type { TlsOptions } from "./tls_front.ts";

const LOOPBACK = "127.0.0.1";

interface ListenOptions {
  readonly host: string;
  /** The certificate and key for TLS. Without them, the node serves cleartext. */
  readonly tls?: TlsOptions | undefined;
  /** The location of the node's store. */
  readonly kv: string;
  readonly log: { warn(message: string): void };
}

export interface Listening {
  readonly port: Port;
  /** Replaces the certificate for new connections, if the port uses TLS. */
  use?(tls: TlsOptions): void;
  /** Closes the port and its connections. */
  close(): Promise<void>;
}

type Fetch = (request: Request) => Promise<Response>;

/**
 * Opens the port and serves requests with `fetch`. Throws {@link StartError} if it cannot listen.
 */
export async function listen(
  options: ListenOptions,
  port: number,
  fetch: Fetch,
  onError: (error: unknown) => void,
): Promise<Listening> {
  const { host, tls, log } = options;
  const answerError = (error: unknown): Response => {
    onError(error);
    return new Response(null, { status: 500 });
  };
  const serve = tls === undefined ? connectionServer(fetch, answerError, ENVELOPE_HEADER) : null;
  try {
    if (serve === null) return await listenBehindFront(options, port, fetch, answerError);
    const opened = new Port({ hostname: host, port }, serve, (message) => log.warn(message));
    return { port: opened, close: () => opened.close() };
  } catch (error) {
    throw explainListen(error, host, port);
  }
}

async function listenBehindFront(
  { host, tls, kv, log }: ListenOptions,
  port: number,
  fetch: Fetch,
  onError: (error: unknown) => Response,
): Promise<Listening> {
  const warn = (message: string) => log.warn(message);
  const common = { onListen: () => {}, onError };
  const serveOnLoopback = () =>
    new LastingServer<Deno.NetAddr>({
      serve: (signal, handler, addr) =>
        Deno.serve({ ...common, signal, hostname: LOOPBACK, port: addr?.port ?? 0 }, handler),
      warn,
    }, fetch);
  const serveOnSocket = (path: string) =>
    new LastingServer<Deno.UnixAddr>({
      serve: (signal, handler, addr) => {
        if (addr !== null) removeSocket(path);
        return Deno.serve({ ...common, signal, path }, handler);
      },
      warn,
    }, fetch);
  const { openTlsFront, socketPathIn } = await import("./tls_front.ts");
  // Use a Unix socket only with TLS. The launcher's nodes have no TLS, and lack the permission for
  // a socket.
  const path = tls !== undefined && isFile(kv) ? socketPathIn(dirname(kv)) : null;
  const onSocket = path === null ? null : serveOnSocket(path);
  let onPort = path === null ? serveOnLoopback() : null;
  const inner = () => {
    if (onPort === null && path !== null && existsSync(path)) return { path };
    // Fall back to a loopback port. The socket vanishes if the data directory is deleted, and the
    // node must stay reachable then, so that its keys can be rescued.
    onPort ??= serveOnLoopback();
    return { host: LOOPBACK, port: onPort.addr.port, noDelay: true };
  };
  const closeInner = async () => {
    await waitAtMost(CLOSE_MS_MAX, Promise.all([onSocket?.shutdown(), onPort?.shutdown()]));
    if (path !== null) removeSocket(path);
  };
  try {
    const front = openTlsFront({ tls, hostname: host, port, inner, warn });
    // Close the inner server first, so that its last answers and its GOAWAY still reach the
    // clients.
    const close = async () => {
      await front.port.stopListening();
      await closeInner();
      await front.port.close();
    };
    return { ...front, close };
  } catch (error) {
    await closeInner();
    throw error;
  }
}

function removeSocket(path: string): void {
  try {
    Deno.removeSync(path);
  } catch {
    // Deno has already removed the socket when it closed the listener.
  }
}

function explainListen(error: unknown, host: string, port: number): StartError {
  const { code, message } = error as { code?: string; message: string };
  if (error instanceof Deno.errors.AddrInUse || code === "EADDRINUSE") {
    return new StartError(
      `Cannot listen on ${host}:${port}: the port is taken. Use another --port`,
      true,
    );
  }
  // Any error but a denied permission may be temporary: an address or a name may be missing only
  // until the network is up.
  const isTemporary = !(error instanceof Deno.errors.PermissionDenied || code === "EACCES");
  return new StartError(`Cannot listen on ${host}:${port}: ${message}`, isTemporary);
}
