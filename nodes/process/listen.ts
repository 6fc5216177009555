/** Opens a node's port, with or without TLS. */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { LastingServer } from "../http/lasting_server.ts";
import { isFile } from "../storage/disk/kv_file.ts";
import { StartError } from "./start_error.ts";
import type { TlsOptions } from "./tls_front.ts";

const LOOPBACK = "127.0.0.1";

interface ListenOptions {
  readonly host: string;
  /** The certificate to serve TLS; without it the node serves cleartext. */
  readonly tls?: TlsOptions | undefined;
  /** The location of the node's store. */
  readonly kv: string;
  readonly log: { warn(message: string): void };
}

interface Listening {
  readonly port: number;
  /** Replaces the certificate, if the port has one. */
  use?(tls: TlsOptions): void;
  close(): Promise<void>;
}

/** Throws {@link StartError}. */
export async function listen(
  { host, tls, kv, log }: ListenOptions,
  port: number,
  fetch: (request: Request) => Promise<Response>,
  onError: (error: unknown) => void,
): Promise<Listening> {
  const warn = (message: string) => log.warn(message);
  const common = {
    onListen: () => {},
    onError: (error: unknown) => {
      onError(error);
      return new Response(null, { status: 500 });
    },
  };
  const serveAt = (hostname: string, port: number) =>
    new LastingServer<Deno.NetAddr>({
      serve: (signal, handler, addr) =>
        Deno.serve({ ...common, signal, hostname, port: addr?.port ?? port }, handler),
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
  try {
    if (tls === undefined) {
      const server = serveAt(host, port);
      return { port: server.addr.port, close: () => server.close() };
    }
    const { openTlsFront, socketPathIn } = await import("./tls_front.ts");
    const path = isFile(kv) ? socketPathIn(dirname(kv)) : null;
    const onSocket = path === null ? null : serveOnSocket(path);
    let onPort = path === null ? serveAt(LOOPBACK, 0) : null;
    const inner = () => {
      if (onPort === null && path !== null && existsSync(path)) return { path };
      // The socket goes with a directory that is deleted, and the store's keys must then be saved.
      onPort ??= serveAt(LOOPBACK, 0);
      return { host: LOOPBACK, port: onPort.addr.port, noDelay: true };
    };
    const closeInner = async () => {
      await Promise.all([onSocket?.close(), onPort?.close()]);
      if (path !== null) removeSocket(path);
    };
    const front = await openTlsFront(tls, host, port, inner).catch(async (error) => {
      await closeInner();
      throw error;
    });
    const close = () => front.close().then(closeInner);
    return { port: front.port, use: front.use, close };
  } catch (error) {
    throw await explainListen(error, host, port);
  }
}

function removeSocket(path: string): void {
  try {
    Deno.removeSync(path);
  } catch {
    // Deno has removed it with its listener.
  }
}

async function explainListen(error: unknown, host: string, port: number): Promise<unknown> {
  const { code, message } = error as { code?: string; message: string };
  if (error instanceof Deno.errors.AddrInUse || code === "EADDRINUSE") {
    const holder = await whoHolds(port);
    return new StartError(
      `Cannot listen on ${host}:${port}: the port is taken${
        holder === null ? "" : ` by ${holder}`
      }. Use another --port`,
      true,
    );
  }
  // An address or a name may be missing only until the network is up.
  const mayPass = !(error instanceof Deno.errors.PermissionDenied || code === "EACCES");
  return new StartError(`Cannot listen on ${host}:${port}: ${message}`, mayPass);
}

/** The process on the port, if this one may read /proc without a permission prompt. */
async function whoHolds(port: number): Promise<string | null> {
  const { state } = await Deno.permissions.query({ name: "read", path: "/proc" });
  if (state !== "granted") return null;
  const { holderOf } = await import("../system/port_holder.ts");
  return await holderOf(port).catch(() => null);
}
