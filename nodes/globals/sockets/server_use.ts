/** Records how far the servers of processes were tested, for the verdict of `fuzz`. */
import http from "node:http";
import type { Server, Socket } from "node:net";
import type { ServerUse, Surroundings } from "../../../lib/own_code/surroundings.ts";
import { wrap } from "../routing.ts";

const SERVER_ERROR = 500;

/** By connection to an HTTP server, what records a good answer on it. */
const recorders = new WeakMap<Socket, () => void>();

/** Adds to what the server at `place` has done, over all starts of its process. */
export function noteServer(run: Surroundings, place: string, use: ServerUse): void {
  if (run.processName === undefined) return;
  const { servers } = run.main;
  const name = `process ${run.processName} at ${place}`;
  servers.set(name, (servers.get(name) ?? new Set<ServerUse>()).add(use));
}

/** Only plain HTTP tells a good answer from a bad one. For any other server, a client is enough. */
export function noteClient(run: Surroundings, place: string, server: Server, socket: Socket): void {
  const isPlain = server instanceof http.Server &&
    server.listenerCount("upgrade") + server.listenerCount("connect") === 0;
  noteServer(run, place, isPlain ? "asked" : "served");
  recorders.set(socket, () => run.hasEnded || noteServer(run, place, "served"));
}

/** A listener for `request` would not do, as libraries count and replace those. */
export function watchAnswers(): void {
  wrap(http.ServerResponse.prototype, "_storeHeader", {
    apply(real, reply: http.ServerResponse, args) {
      if (reply.statusCode < SERVER_ERROR) recorders.get(reply.req?.socket)?.();
      return Reflect.apply(real, reply, args);
    },
  });
}
