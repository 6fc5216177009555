/** For tests: a name server that answers when it is told to, and a link with a long round trip. */
import dns from "node:dns/promises";

interface NameServer extends Disposable {
  /** The names that were looked up. */
  readonly asked: readonly string[];
  /** Waits for a lookup, and ends it with these addresses, or with an error of this code. */
  answer(result: readonly string[] | "ENOTFOUND" | "EAI_AGAIN"): Promise<void>;
}

/** Takes the place of this process's resolver until it is disposed of. */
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
  /** The server's URL, with the link's port. */
  readonly url: string;
  /** While this is true, a new connection carries nothing, and never will. */
  isCut: boolean;
}

/** A proxy to `server` that delays all bytes by half the round trip. */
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
      // A reset ends the connection, as its end does.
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
