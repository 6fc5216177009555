/** Test doubles: a name server that answers on command, and a link with a long round trip. */
import dns from "node:dns/promises";

interface NameServer extends Disposable {
  /** The names that were looked up. */
  readonly asked: readonly string[];
  /** Waits for a lookup, and answers it with these addresses, or fails it with this error code. */
  answer(result: readonly string[] | "ENOTFOUND" | "EAI_AGAIN"): Promise<void>;
}

/** Replaces this process's DNS resolver with a fake one, until the result is disposed of. */
export function fakeNameServer(): NameServer {
  const { lookup } = dns;
  const asked: string[] = [];
  const open: PromiseWithResolvers<unknown>[] = [];
  dns.lookup = ((name: string) => {
    asked.push(name);
    open.push(Promise.withResolvers());
    return open.at(-1)?.promise;
  }) as typeof lookup;
  const nextTurn = () => new Promise((resolve) => setTimeout(resolve, 1));
  return {
    asked,
    answer: async (result) => {
      while (open.length === 0) await nextTurn();
      if (typeof result === "string") open.shift()?.reject({ code: result });
      else open.shift()?.resolve(result.map((address) => ({ address, family: 4 })));
      await nextTurn();
    },
    [Symbol.dispose]: () => void (dns.lookup = lookup),
  };
}

interface SlowLink extends Disposable {
  /** The URL by which the server is reached through this slow link. */
  readonly url: string;
  /** While this is true, new connections are accepted but never carry any data. */
  isCut: boolean;
}

/**
 * Starts a TCP proxy to `server` that delays all bytes by half the round trip in each direction.
 */
export function slowLink(server: string, roundTripMs: number): SlowLink {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const url = new URL(server);
  const port = Number(url.port);
  url.port = `${listener.addr.port}`;
  const sockets: Deno.Conn[] = [];
  const timers: ReturnType<typeof setTimeout>[] = [];
  let isClosed = false;
  const close = () => {
    isClosed = true;
    timers.forEach(clearTimeout);
    for (const each of [listener, ...sockets]) each[Symbol.dispose]();
  };
  const link = { url: url.origin, isCut: false, [Symbol.dispose]: close };
  const carry = async (from: Deno.Conn, to: Deno.Conn) => {
    const writer = to.writable.getWriter();
    const later = (act: () => Promise<void>) =>
      isClosed || timers.push(setTimeout(() => act().catch(() => {}), roundTripMs / 2));
    try {
      for await (const bytes of from.readable) later(() => writer.write(bytes));
    } catch {
      // Treat a connection reset like a normal end of the connection.
    }
    later(() => writer.close());
  };
  (async () => {
    for await (const outer of listener) {
      sockets.push(outer);
      if (link.isCut) continue;
      const inner = await Deno.connect({ hostname: "127.0.0.1", port }).catch(() => outer.close());
      if (inner === undefined) continue;
      sockets.push(inner);
      carry(outer, inner);
      carry(inner, outer);
    }
  })();
  return link;
}
