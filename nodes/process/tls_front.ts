/**
 * A TLS proxy in front of the node's server. `node:tls` negotiates HTTP/2 or 1.1 by ALPN, and pipes
 * the decrypted bytes to a `Deno.serve` on a Unix socket. If no such socket is possible, that
 * server listens on a free port of the loopback interface.
 *
 * `Deno.serve` supports TLS itself, but never sets TCP_NODELAY on such connections. An answer over
 * 4 KB then takes 44 ms; through this proxy it takes 0.4 to 0.8 ms (measured on Deno 2.9).
 */
import { Buffer } from "node:buffer";
import { connect, type NetConnectOpts, type Socket } from "node:net";
import { join } from "node:path";
import { Duplex } from "node:stream";
import { createServer } from "node:tls";
import { type Connection, Port } from "../http/port.ts";
import { operatingSystem } from "../system/operating_system.ts";

export interface TlsOptions {
  /** The certificate chain in PEM format. `key` is its private key, also in PEM. */
  readonly cert: string;
  readonly key: string;
}

export interface TlsFront {
  readonly port: Port;
  /** Uses this certificate for new connections from now on. */
  use(tls: TlsOptions): void;
}

interface FrontOptions {
  /** The certificate and key. Without them, the proxy passes the bytes on unchanged. */
  readonly tls: TlsOptions | undefined;
  readonly hostname: string;
  readonly port: number;
  /** Returns the address of the server behind the proxy. */
  readonly inner: () => NetConnectOpts;
  readonly warn?: (message: string) => void;
}

/** The limit of open connections. */
const CONNECTIONS_MAX = 4_096;
/** How long a client may keep sending after the server has closed its side. */
const LINGER_MS = 30_000;
/** The size of the read buffer: that of the largest TLS record. */
const READ_BYTES = 16_384;

/** Opens the proxy's port. Throws if it cannot listen. */
export function openTlsFront({ tls, hostname, port, inner, warn }: FrontOptions): TlsFront {
  const forward = (outer: Duplex): void => {
    try {
      pipeBothWays(outer, connect(inner()));
    } catch {
      // The inner server could not be opened, because file descriptors have run out. The client
      // will retry.
      outer.destroy();
    }
  };
  const serverWith = ({ cert, key }: TlsOptions) =>
    createServer({ cert, key, ALPNProtocols: ["h2", "http/1.1"] }, forward)
      // A failed handshake is the client's problem, so only its socket is closed.
      .on("tlsClientError", (_, socket) => socket.destroy());
  let server = tls && serverWith(tls);
  const serve = (connection: Deno.TcpConn): Connection | null => {
    if (listening.connections >= CONNECTIONS_MAX) {
      connection.close();
      return null;
    }
    const stream = duplexOf(connection).on("error", () => {});
    const closed = new Promise<void>((resolve) => stream.once("close", resolve));
    if (server === undefined) forward(stream);
    else server.emit("connection", stream);
    const close = (): void => {
      stream.destroy();
    };
    return { closed, close };
  };
  const listening = new Port({ hostname, port }, serve, warn);
  const use = (next: TlsOptions): void => {
    server = serverWith(next);
  };
  return { port: listening, use };
}

/** Wraps a Deno connection in the kind of stream that `node:tls` takes. */
function duplexOf(connection: Deno.TcpConn): Duplex {
  const buffer = new Uint8Array(READ_BYTES);
  const writeAll = async (bytes: Uint8Array) => {
    while (bytes.length > 0) bytes = bytes.subarray(await connection.write(bytes));
  };
  const stream: Duplex = new Duplex({
    allowHalfOpen: false,
    read: () => {
      connection.read(buffer).then(
        (length) => stream.push(length === null ? null : buffer.slice(0, length)),
        (error) => stream.destroy(error),
      );
    },
    write: (bytes, _, done) => {
      writeAll(bytes).then(() => done(), done);
    },
    final: (done) => {
      connection.closeWrite().then(() => done(), done);
    },
    destroy: (error, done) => {
      connection.close();
      done(error);
    },
  });
  return stream;
}

/**
 * Pipes a client's connection to the inner server and back. The server may answer and close while
 * the client is still sending, as it does for headers that are too long. That answer must arrive,
 * so the rest of the request is read and dropped. Closing a socket with unread bytes would reset
 * the connection, and the client could lose the answer.
 */
function pipeBothWays(outer: Duplex, inner: Socket): void {
  ignoreFailedWrites(inner);
  outer.pipe(inner);
  inner.pipe(outer);
  outer.on("error", () => outer.destroy());
  outer.on("close", () => inner.destroy());
  inner.on("error", () => inner.destroy());
  inner.on("close", () => outer.unpipe(inner).resume().end());
  outer.on("finish", () => {
    const lingering = setTimeout(() => outer.destroy(), LINGER_MS);
    outer.on("close", () => clearTimeout(lingering));
  });
}

/**
 * Makes the socket ignore failed writes, which would destroy it before its answer has been read. A
 * closed socket is still noticed when reading.
 */
function ignoreFailedWrites(socket: Socket): void {
  const { _write: write, _writev: writeMany } = socket;
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, () => done());
  socket._writev = (chunks, done) => writeMany?.call(socket, chunks, () => done());
}

/**
 * Returns a new path for a Unix socket in `directory`; null if the path is too long for the system.
 */
export function socketPathIn(directory: string): string | null {
  const path = join(directory, `tls-${crypto.randomUUID().slice(0, 8)}.sock`);
  return Buffer.byteLength(path) <= operatingSystem().socketPathBytesMax ? path : null;
}
