/**
 * Serves HTTP/1.1 and HTTP/2 on a connection that a `Port` has accepted, using the HTTP server
 * behind `Deno.serve`.
 *
 * Deno has an undocumented function for that. If a release lacks it, `listen.ts` pipes the
 * connections to a `Deno.serve` instead, as it does for TLS. That is slower, but behaves the same.
 */
import { GoAwayRule } from "./go_away.ts";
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
 * `peerHeader` names a header that only the streams of peers have.
 */
export function connectionServer(fetch: Fetch, onError: OnError, peerHeader: string): Serve | null {
  const { internal } = Deno as { internal?: symbol };
  const internals: Internals | undefined = internal && Reflect.get(Deno, internal);
  const serveOn = internals?.serveHttpOnConnection;
  if (serveOn === undefined) return null;
  const rule = new GoAwayRule(peerHeader);
  return (connection) => {
    const watch = rule.watch();
    const server = serveOn(
      connection,
      undefined,
      (request) => {
        if (watch.onRequest(request.headers)) void close();
        return fetch(request);
      },
      onError,
      () => {},
    );
    // `finished` and `shutdown` reject if the client breaks the connection, which is no error here.
    const close = (): Promise<void> => server.shutdown().catch(() => {});
    const goAway = (): Promise<void> => watch.onStop() ? close() : Promise.resolve();
    return {
      closed: server.finished.catch(() => {}),
      close,
      goAway,
      takesGoAway: watch.takesGoAway,
    };
  };
}
