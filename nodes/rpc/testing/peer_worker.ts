/**
 * A peer in a thread of its own, which answers while the test's thread is paused. Posts its URL, and a
 * shared count of the answers that have reached the caller's socket. The server does not tell when it
 * has written an answer, so a relay in front of it does the counting.
 */
import { startPeer } from "./rpc_peer.ts";

const answers = new Int32Array(new SharedArrayBuffer(4));
const peer = new URL(startPeer((_request, answer) => answer({ status: "stored" })).url);
const relay = Deno.listen({ hostname: "127.0.0.1", port: 0 });

async function serveOneCaller(): Promise<void> {
  const caller = await relay.accept();
  const server = await Deno.connect({ hostname: peer.hostname, port: Number(peer.port) });
  for (const connection of [caller, server]) connection.setNoDelay(true);
  // The test ends this thread, whatever has become of its connection.
  caller.readable.pipeTo(server.writable).catch(() => {});
  const writer = caller.writable.getWriter();
  let passed = "";
  for await (const bytes of server.readable) {
    await writer.write(bytes);
    passed += String.fromCharCode(...bytes);
    Atomics.store(answers, 0, passed.match(/"stored".*\n/g)?.length ?? 0);
  }
}

serveOneCaller().catch(() => {});
const url = `http://127.0.0.1:${relay.addr.port}`;
(self as unknown as { postMessage(message: object): void }).postMessage({ url, answers });
