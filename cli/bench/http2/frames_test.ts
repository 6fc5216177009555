import { deepEqual, equal, throws } from "node:assert/strict";
import * as fc from "fast-check";
import {
  contentOf,
  Flag,
  type Frame,
  FrameReader,
  FrameType,
  HEADER_BYTES,
  writeFrame,
} from "./frames.ts";

Deno.test("a frame has the layout of RFC 9113, section 4.1", () => {
  const bytes = new Uint8Array(HEADER_BYTES + 258);
  const frame = { type: 1, flags: 4, stream: 0x01020304, payload: new Uint8Array(258).fill(7) };
  equal(writeFrame(bytes, 0, frame), bytes.length);
  equal(bytes.subarray(0, 10).toHex(), "00010201040102030407");
});

Deno.test("frames are found however the bytes arrive, in a buffer that is used again", async () => {
  const frame = fc.record(
    {
      type: fc.nat(255),
      flags: fc.nat(255),
      stream: fc.nat(),
      payload: fc.uint8Array({ maxLength: 300, size: "max" }),
    },
    { noNullPrototype: true },
  );
  const lengths = fc.array(fc.integer({ min: 1, max: 400 }), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(frame), fc.oneof(lengths, fc.constant([1])), (frames, lengths) => {
      const bytes = new Uint8Array(10_000);
      const end = frames.reduce((at, each) => writeFrame(bytes, at, each), 0);
      const seen: Frame[] = [];
      const reader = new FrameReader((each) =>
        seen.push({ ...each, payload: new Uint8Array(each.payload) })
      );
      for (let at = 0, i = 0; at < end; i++) {
        const piece = bytes.slice(at, at = Math.min(end, at + (lengths[i % lengths.length] ?? 1)));
        reader.take(piece);
        piece.fill(255);
      }
      deepEqual(seen, frames);
    }),
  );
});

Deno.test("padding and priority are no content", () => {
  const content = (type: number, flags: number, ...payload: number[]) =>
    contentOf({ type, flags, stream: 1, payload: new Uint8Array(payload) }).join();
  equal(content(FrameType.data, Flag.padded, 2, 7, 8, 0, 0), "7,8");
  equal(content(FrameType.data, Flag.priority, 7, 8), "7,8");
  equal(content(FrameType.headers, Flag.padded | Flag.priority, 1, 0, 0, 0, 0, 9, 7, 0), "7");
  throws(() => content(FrameType.data, Flag.padded, 3, 0, 0), /shorter than its padding/);
});
