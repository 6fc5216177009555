/**
 * A test peer in a worker thread, which can answer while the test's own thread is blocked.
 *
 * The worker posts its URL and two shared counters, and then one message for each call. The test
 * raises `allowed` to let a call be answered. `answered` goes up once the answer is in the caller's
 * socket. The server cannot report when it has written an answer, so a relay in front of it does
 * that counting.
 */
import { startPeer } from "./rpc_peer.ts";

const post = (self as unknown as { postMessage(message: unknown): void }).postMessage.bind(self);
const allowed = new Int32Array(new SharedArrayBuffer(4));
const answered = new Int32Array(new SharedArrayBuffer(4));
let calls = 0;

const { url } = startPeer((_request, answer) => {
  post("called");
  Atomics.wait(allowed, 0, calls++);
  answer({ status: "stored" });
});

async function relay(caller: Deno.TcpConn): Promise<void> {
  const server = await Deno.connect({ hostname: "127.0.0.1", port: Number(new URL(url).port) });
  for (const connection of [caller, server]) connection.setNoDelay(true);
  caller.readable.pipeTo(server.writable).catch(() => {});
  const writer = caller.writable.getWriter();
  let passed = "";
  for await (const bytes of server.readable) {
    await writer.write(bytes);
    passed += String.fromCharCode(...bytes);
    if (!/"stored".*\n/.test(passed)) continue;
    passed = "";
    Atomics.add(answered, 0, 1);
    Atomics.notify(answered, 0);
  }
}

const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
post({ url: `http://127.0.0.1:${listener.addr.port}`, allowed, answered });
// Errors of a relay are ignored, because the caller may close its connection at any time.
for await (const caller of listener) relay(caller).catch(() => {});
