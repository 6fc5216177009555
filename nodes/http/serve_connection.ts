/**
 * Serves HTTP/1.1 and HTTP/2 on a connection that a `Port` has accepted, using the HTTP server
 * behind `Deno.serve`.
 *
 * Deno has an undocumented function for that. If a release lacks it, `listen.ts` pipes the
 * connections to a `Deno.serve` instead, as it does for TLS. That is slower, but behaves the same.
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

/**
 * Returns a function that serves one connection, or null if this release of Deno cannot do that.
 */
export function connectionServer(fetch: Fetch, onError: OnError): Serve | null {
  const { internal } = Deno as { internal?: symbol };
  const internals: Internals | undefined = internal && Reflect.get(Deno, internal);
  const serveOn = internals?.serveHttpOnConnection;
  if (serveOn === undefined) return null;
  return (connection) => {
    /** Undefined until the connection's first request. */
    let isHttp2: boolean | undefined;
    let mustGo = false;
    const server = serveOn(
      connection,
      undefined,
      (request) => {
        if (isHttp2 === undefined) {
          // Deno does not name the protocol. HTTP/1.1 requires Host, and HTTP/2 has `:authority`.
          isHttp2 = !request.headers.has("host");
          if (isHttp2 && mustGo) void close();
        }
        return fetch(request);
      },
      onError,
      () => {},
    );
    // `finished` and `shutdown` reject if the client breaks the connection, which is no error here.
    const close = (): Promise<void> => server.shutdown().catch(() => {});
    const goAway = async (): Promise<void> => {
      mustGo = isShutdownGraceful();
      if (isHttp2 === true && mustGo) await close();
    };
    return { closed: server.finished.catch(() => {}), close, goAway };
  };
}

/**
 * True if Deno's `shutdown`, which sends GOAWAY, still answers the requests that are running or on
 * their way. Deno 2.9.6 drops their answers, which would make writes indeterminate.
 */
function isShutdownGraceful(): boolean {
  return Deno.version.deno.localeCompare("2.9.10", "en", { numeric: true }) >= 0;
}
