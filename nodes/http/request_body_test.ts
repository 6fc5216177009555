import { deepEqual, equal } from "node:assert/strict";
import { BodyReader } from "./request_body.ts";

const KB = 1_000;
const BYTES_MAX = 1_000 * KB;
const NEVER_MS = 3_600_000;

/** Starts an upload whose body the test sends chunk by chunk. */
function upload(reader: BodyReader, headers: Record<string, string> = {}) {
  const { readable: body, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const writer = writable.getWriter();
  const read = reader.read(new Request("http://n1/", { method: "PUT", body, headers }), BYTES_MAX);
  return {
    kind: read.then(({ kind }) => kind),
    send: (bytes: number) => writer.write(new Uint8Array(bytes)),
    end: () => writer.close(),
  };
}

Deno.test("a body has a deadline, whether it is small, large or of unknown length", async () => {
  const reader = new BodyReader({ deadlineMs: 5, incompleteBytesMax: BYTES_MAX, slowMs: NEVER_MS });
  const running = setTimeout(() => {}, NEVER_MS);
  for (const headers of [{ "content-length": "9" }, { "content-length": `${BYTES_MAX}` }, {}]) {
    const slow = upload(reader, headers);
    await slow.send(1);
    equal(await slow.kind, "too-slow");
  }
  clearTimeout(running);
});

Deno.test("an upload holds only the memory of what it has sent", async () => {
  const reader = new BodyReader({ deadlineMs: NEVER_MS, incompleteBytesMax: 200 * KB, slowMs: 0 });
  const uploads = [1, 1, 1, 100 * KB].map((bytes) => (
    { bytes, ...upload(reader, { "content-length": `${BYTES_MAX}` }) }
  ));
  for (const { send, bytes } of uploads) await send(bytes);
  for (const { end, kind } of uploads) {
    await end();
    equal(await kind, "read");
  }
});

Deno.test("when memory is short, a slow upload gives way, and otherwise the newcomer", async () => {
  for (const [slowMs, kinds] of [[0, "overloaded read"], [NEVER_MS, "read overloaded"]] as const) {
    const reader = new BodyReader({ deadlineMs: NEVER_MS, incompleteBytesMax: 200 * KB, slowMs });
    const both = [upload(reader), upload(reader)];
    for (const { send } of both) await send(150 * KB);
    await Promise.allSettled(both.toReversed().map(({ end }) => end()));
    deepEqual(await Promise.all(both.map(({ kind }) => kind)), kinds.split(" "));
    // All memory is free again, and a body that is alone may exceed the limit.
    const next = upload(reader);
    await next.send(300 * KB);
    await next.end();
    equal(await next.kind, "read");
  }
});
