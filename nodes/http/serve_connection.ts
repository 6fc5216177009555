/**
 * Serves HTTP/1.1 and HTTP/2 on a connection that a `Port` has accepted, with the server of `Deno.serve`.
 *
 * Deno has a function for that, but does not document it. If a release lacks it, `listen.ts` pipes the
 * connections to a `Deno.serve` instead, as it does for TLS. That is slower, and behaves the same.
 */
import type { Serve } from "./port.ts";

type Fetch = (request: Request) => Promise<Response>;
type OnError = (error: unknown) => Response;

interface Internals {
  readonly serveHttpOnConnection?: (
    connection: Deno.TcpConn,
    signal: AbortSignal | undefined,
    fetch: Fetch,
    onError: OnError,
    onListen: () => void,
  ) => Deno.HttpServer;
}

/** Null if this release of Deno cannot serve a single connection. */
export function connectionServer(fetch: Fetch, onError: OnError): Serve | null {
  const { internal } = Deno as { internal?: symbol };
  const internals: Internals | undefined = internal && Reflect.get(Deno, internal);
  const serveOn = internals?.serveHttpOnConnection;
  if (serveOn === undefined) return null;
  return (connection) => {
    const server = serveOn(connection, undefined, fetch, onError, () => {});
    // Both promises reject if the client has broken its connection.
    return {
      closed: server.finished.catch(() => {}),
      close: () => server.shutdown().catch(() => {}),
    };
  };
}
