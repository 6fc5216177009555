/** Opens a node's port, with or without TLS. */
import { dirname } from "node:path";
import { isFile } from "../storage/kv_file.ts";
import { StartError } from "./start_error.ts";
import type { TlsOptions } from "./tls_front.ts";

interface ListenOptions {
  readonly host: string;
  /** The certificate to serve TLS; without it the node serves cleartext. */
  readonly tls?: TlsOptions | undefined;
  /** The location of the node's store. */
  readonly kv: string;
}

interface Listening {
  readonly port: number;
  close(): Promise<void>;
}

/** Throws {@link StartError}. */
export async function listen(
  { host, tls, kv }: ListenOptions,
  port: number,
  fetch: (request: Request) => Promise<Response>,
  onError: (error: unknown) => void,
): Promise<Listening> {
  const aborted = new AbortController();
  const common = {
    signal: aborted.signal,
    onListen: () => {},
    onError: (error: unknown) => {
      onError(error);
      return new Response(null, { status: 500 });
    },
  };
  // Peers keep their connections open, so a graceful shutdown would wait for them.
  const closing = async (server: Deno.HttpServer<Deno.Addr>) => {
    aborted.abort();
    await server.finished.catch(() => {});
  };
  try {
    if (tls === undefined) {
      const server = Deno.serve({ ...common, hostname: host, port }, fetch);
      return { port: server.addr.port, close: () => closing(server) };
    }
    const { openTlsFront, socketPathIn } = await import("./tls_front.ts");
    const path = await socketPathIn(isFile(kv) ? dirname(kv) : null);
    const server = Deno.serve({ ...common, path }, fetch);
    const front = await openTlsFront(tls, host, port, path).catch(async (error) => {
      await closing(server);
      throw error;
    });
    const close = async () => {
      await front.close();
      await closing(server);
      await Deno.remove(path).catch(() => {});
    };
    return { port: front.port, close };
  } catch (error) {
    throw await explainListen(error, host, port);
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
    );
  }
  return new StartError(`Cannot listen on ${host}:${port}: ${message}`);
}

/** The process on the port, if this one may read /proc without a permission prompt. */
async function whoHolds(port: number): Promise<string | null> {
  const { state } = await Deno.permissions.query({ name: "read", path: "/proc" });
  if (state !== "granted") return null;
  const { holderOf } = await import("./port_holder.ts");
  return await holderOf(port).catch(() => null);
}
