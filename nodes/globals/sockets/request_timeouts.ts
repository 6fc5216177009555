/**
 * Enforces an HTTP server's `headersTimeout` and `requestTimeout` in virtual time. The runtime
 * would measure them in real time.
 */
import type http from "node:http";
import { US_PER_MS } from "../../../lib/faults/link_rules.ts";
import type { Wait } from "../../../lib/own_code/live_run.ts";
import type { Sandbox } from "../../../lib/own_code/sandbox.ts";
import { wrap } from "../routing.ts";
import type { InnerSocket } from "./connection.ts";
import { handleOf } from "./memory_handle.ts";

const CHECK_INTERVAL_MS = 30_000;

/**
 * Disables the runtime's own timeouts while the server is in memory. The runtime keeps its list of
 * connections under a symbol and asks it for `expired` ones, so that method is made to find none.
 */
export function stopRealTimeouts(server: object, isInMemory: () => boolean): void {
  for (const key of Object.getOwnPropertySymbols(server)) {
    wrap(Reflect.get(server, key), "expired", {
      apply: (real, list, args) => isInMemory() ? [] : Reflect.apply(real, list, args),
    });
  }
}

/**
 * Applies the server's timeouts to one connection. Call this after the server has received the
 * socket, so that the HTTP parser sees each chunk before this function's listener does.
 */
export function limitRequests(server: http.Server, socket: InnerSocket, owner: Sandbox): void {
  const intervalMs = Reflect.get(server, "connectionsCheckingInterval") || CHECK_INTERVAL_MS;
  let begunMs: number | undefined;
  let timer: Wait | undefined;
  const expire = (): void => {
    const error = Object.assign(new Error("Request timeout"), { code: "ERR_HTTP_REQUEST_TIMEOUT" });
    handleOf(socket)?.notify(() => socket.emit("error", error));
  };
  const onProgress = (): void => {
    timer?.cancel();
    // A connection that was upgraded, as to a WebSocket, has no HTTP parser and no timeouts.
    if (!socket.parser) {
      socket.off("data", onProgress);
      return;
    }
    const { incoming } = socket.parser;
    const nowMs = owner.live.world.now / US_PER_MS;
    const limitMs = (!incoming && server.headersTimeout) || server.requestTimeout;
    begunMs = incoming?.complete ? undefined : begunMs ?? nowMs;
    if (begunMs === undefined || !limitMs || owner.hasEnded) return;
    const checkMs = Math.ceil((begunMs + limitMs) / intervalMs) * intervalMs;
    timer = owner.after(Math.max(0, checkMs - nowMs), expire);
    timer.keepAlive(false);
  };
  socket.on("data", onProgress).on("close", () => timer?.cancel());
  onProgress();
}
