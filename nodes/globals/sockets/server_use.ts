/**
 * Records how the user's servers are used, so that `fuzz` can warn of untested ones, and can list
 * their exchanges in the report of a failure.
 */
import type { Buffer } from "node:buffer";
import http from "node:http";
import type { Server, Socket } from "node:net";
import {
  type Closer,
  KEPT_MAX,
  SERVER_ERROR,
  serverName,
} from "../../../lib/own_code/exchanges/exchange_log.ts";
import type { Sandbox, ServerUse } from "../../../lib/own_code/sandbox.ts";
import { watchLoggedErrors } from "../logged_errors.ts";
import { handleOf, type MemoryHandle } from "./memory_handle.ts";

/** Records what the server at `place` has done. The record covers all starts of its process. */
export function noteServer(sandbox: Sandbox, place: string, use: ServerUse): void {
  if (sandbox.processName === undefined) return;
  const { servers } = sandbox.main;
  const name = serverName(sandbox.processName, place);
  servers.set(name, (servers.get(name) ?? new Set<ServerUse>()).add(use));
}

/**
 * Records that a server has accepted a connection. Only for plain HTTP can a good answer be told
 * from a bad one, so any other server counts as having served as soon as a client connects.
 */
export function noteClient(
  sandbox: Sandbox,
  place: string,
  server: Server,
  [client, socket]: readonly [MemoryHandle, Socket],
): void {
  const isHttp = server instanceof http.Server;
  const isPlain = isHttp && server.listenerCount("upgrade") + server.listenerCount("connect") === 0;
  noteServer(sandbox, place, isPlain ? "asked" : "served");
  const handle = handleOf(socket);
  if (!isHttp || handle === undefined) return;
  watchLoggedErrors(sandbox.main);
  const log = sandbox.http.watch({ servingProcess: sandbox.processName, address: place });
  const onClosed = (closer: () => Closer): void => {
    const reply: http.ServerResponse | null | undefined = Reflect.get(socket, "_httpMessage");
    if (!reply?.headersSent || reply.writableEnded || sandbox.main.hasEnded) return;
    // A server that stops may close its connections just before it stops listening.
    Promise.resolve().then(() => log.onClosedAmidAnswer(closer()));
  };
  client.tap = {
    // A pool may hand the connection from one process to another, so the caller is read each time.
    onSent: (bytes) => log.onRequestSent(client.owner.processName, beginningOf(bytes)),
    onReceived: ({ length }) => log.onAnswerReceived(length),
    onClosed: () => onClosed(() => "caller"),
  };
  handle.tap = {
    onWritten(bytes) {
      if (sandbox.hasEnded) return;
      const status = log.onAnswerWritten(beginningOf(bytes), bytes.length);
      if (status !== null && status < SERVER_ERROR) noteServer(sandbox, place, "served");
    },
    onClosed: () => onClosed(() => server.listening && !sandbox.hasEnded ? "server" : "shutdown"),
  };
}

function beginningOf(bytes: Buffer): string {
  return bytes.toString("latin1", 0, KEPT_MAX);
}
