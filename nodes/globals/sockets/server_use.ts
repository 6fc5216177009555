/** Records whether the servers of processes were used, so that `fuzz` can warn of untested ones. */
import http from "node:http";
import type { Server, Socket } from "node:net";
import type { Sandbox, ServerUse } from "../../../lib/own_code/sandbox.ts";
import { wrap } from "../routing.ts";

const SERVER_ERROR = 500;

/** For each accepted connection, a callback that records that its server gave a good answer. */
const recorders = new WeakMap<Socket, () => void>();

/** Records what the server at `place` has done. The record covers all starts of its process. */
export function noteServer(sandbox: Sandbox, place: string, use: ServerUse): void {
  if (sandbox.processName === undefined) return;
  const { servers } = sandbox.main;
  const name = `process ${sandbox.processName} at ${place}`;
  servers.set(name, (servers.get(name) ?? new Set<ServerUse>()).add(use));
}

/**
 * Records that a server has accepted a connection. Only for plain HTTP can a good answer be told
 * from a bad one, so any other server counts as having served as soon as a client connects.
 */
export function noteClient(sandbox: Sandbox, place: string, server: Server, socket: Socket): void {
  const isPlain = server instanceof http.Server &&
    server.listenerCount("upgrade") + server.listenerCount("connect") === 0;
  noteServer(sandbox, place, isPlain ? "asked" : "served");
  recorders.set(socket, () => {
    if (!sandbox.hasEnded) noteServer(sandbox, place, "served");
  });
}

/**
 * Watches the status of every HTTP response. A listener for "request" would not work, because
 * libraries count and replace those listeners.
 */
export function watchAnswers(): void {
  wrap(http.ServerResponse.prototype, "_storeHeader", {
    apply(real, reply: http.ServerResponse, args) {
      if (reply.statusCode < SERVER_ERROR) recorders.get(reply.req?.socket)?.();
      return Reflect.apply(real, reply, args);
    },
  });
}
