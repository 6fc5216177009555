/** The HTTP server that answers for all simulated nodes when a client connects with a socket. */
import { Buffer } from "node:buffer";
import http from "node:http";
import type { Socket } from "node:net";
import { TOKEN_CHARACTERS_MAX } from "../../../lib/node_api/limits.ts";
import { askNode, type Receiver } from "../node_answers.ts";
import { handleOf, type MemoryHandle, systemError } from "./memory_handle.ts";
import { accept } from "./servers.ts";

interface Connection {
  readonly client: MemoryHandle;
  readonly origin: string;
}

const connections = new WeakMap<Socket, Connection>();
/**
 * This server never listens on a port. Like a real node, it keeps idle connections open for ever.
 */
const server = http.createServer({
  keepAliveTimeout: 0,
  headersTimeout: 0,
  requestTimeout: 0,
  maxHeaderSize: 16_384 + TOKEN_CHARACTERS_MAX,
}, serve);

/** Connects a client's in-memory socket to a simulated node. Returns false if it is refused. */
export function acceptAtNode(node: string, origin: string, client: MemoryHandle): boolean {
  if (client.owner.isRefusedBy(node)) return false;
  connections.set(accept(server, client.owner.main, client), { client, origin });
  return true;
}

function serve(request: http.IncomingMessage, response: http.ServerResponse): void {
  const { socket, method = "GET", url } = request;
  const { client: { owner }, origin } = connections.get(socket) as Connection;
  const headers = Object.fromEntries(
    Object.entries(request.headers).map(([name, value]) => [name, String(value)]),
  );
  const caller = new AbortController();
  response.on("close", () => {
    if (!response.writableEnded) caller.abort();
  });
  // Send no `date` header, because `node:http` would take it from the real clock.
  response.sendDate = false;
  const receiver: Receiver = {
    whole: (status, headers, bytes) => response.writeHead(status, headers).end(bytes),
    lines(headers, piece) {
      if (!response.headersSent) response.writeHead(200, headers);
      response.write(piece);
    },
    endOfLines: () => response.end(),
    // A refusal is reported as a failed `connect`, even on an open connection. A real client would
    // have seen its idle connection to the dead node close, and been refused a new one.
    fail(code) {
      const syscall = code === "ECONNREFUSED" ? "connect" : "read";
      handleOf(socket)?.resetPeer(systemError(syscall, code, new URL(origin).host));
    },
  };
  const chunks: Buffer[] = [];
  request.on("data", (chunk) => chunks.push(chunk));
  request.on("end", () => {
    const asked = {
      method,
      url: origin + url,
      headers,
      body: Buffer.concat(chunks),
      signal: caller.signal,
    };
    askNode(owner, asked, receiver).catch((error) => owner.fail(error));
  });
}
