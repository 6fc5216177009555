import { deepEqual, equal, throws } from "node:assert/strict";
import * as fc from "fast-check";
import {
  bytesOf,
  type Message,
  MessageReader,
  parseMessage,
  piecesOf,
  plainMessage,
  withoutLargeValues,
} from "./attachments.ts";

const valueOf = (bytes: number, seed: number) =>
  Uint8Array.from({ length: bytes }, (_, i) => (i * seed) & 255).toBase64();

function messageOf(given: unknown): Message {
  const values: string[] = [];
  return { text: withoutLargeValues(given, values), values };
}

function encoded(messages: readonly Message[]): Uint8Array {
  return new Uint8Array(piecesOf(messages).flatMap((piece) => [...piece]));
}

Deno.test("large values are beside the JSON, in any order and number, however the bytes arrive", async () => {
  // The last value's bytes include a record separator and a line break, which frame messages.
  const value = fc.constantFrom("aGk=", null, valueOf(13_000, 1), valueOf(20_000, 7));
  const message = fc.record({ note: fc.string(), list: fc.array(fc.record({ value })) });
  const pieces = fc.array(fc.integer({ min: 1, max: 30_000 }), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(message, { maxLength: 4 }), pieces, (given, lengths) => {
      const messages = given.map(messageOf);
      const data = encoded(messages);
      equal(data.length, messages.reduce((sum, each) => sum + bytesOf(each) + headersOf(each), 0));
      const seen: unknown[] = [];
      const reader = new MessageReader(1_000_000, (each) => seen.push(parseMessage(each)));
      for (let at = 0, i = 0; at < data.length; i++) {
        const length = lengths[i % lengths.length] as number;
        reader.take(data.subarray(at, at += length));
      }
      deepEqual(seen, JSON.parse(JSON.stringify(given)));
    }),
    { numRuns: 50 },
  );
});

/** Returns the bytes of a message's framing: its line break, and its attachments' headers. */
function headersOf({ values }: Message): number {
  return 1 + values.reduce((sum, value) => sum + 2 + `${atob(value).length}`.length, 0);
}

Deno.test("a stream's last message needs no line break", () => {
  const seen: string[] = [];
  const reader = new MessageReader(100, ({ text }) => seen.push(text));
  reader.take(new TextEncoder().encode("one\n\ntwo"));
  deepEqual(seen, ["one"]);
  reader.end();
  reader.end();
  deepEqual(seen, ["one", "two"]);
});

Deno.test("a malformed or endless attachment is refused before it takes memory", () => {
  const take = (text: string) => () =>
    new MessageReader(100, () => {}).take(new TextEncoder().encode(text));
  throws(take("\x1e\n"), /needs a length/);
  throws(take("\x1e-1\n"), /needs a length/);
  throws(take(`\x1e${"1".repeat(20)}`), /needs a length/);
  throws(take("\x1e101\n"), /at most 100 bytes/);
  throws(take(`\x1e60\n${"x".repeat(60)}\x1e60\n`), /at most 100 bytes/);
});

Deno.test("a message that refers to more values than it has is not mistaken for a whole one", () => {
  const { text } = plainMessage('[{"value":true},{"value":true}]');
  deepEqual(parseMessage({ text, values: ["aGk="] }), [{ value: "aGk=" }, {}]);
});

Deno.test("a U+FEFF stays, wherever the stream is cut", () => {
  const given = [{ key: "\ufeffid" }, { key: "\ufeff\ufeff", value: valueOf(13_000, 1) }];
  const data = encoded(given.map(messageOf));
  for (
    const cut of [
      ...Array(40).keys(),
      ...Array.from({ length: 40 }, (_, i) => data.length - i),
    ]
  ) {
    const seen: unknown[] = [];
    const reader = new MessageReader(1_000_000, (each) => seen.push(parseMessage(each)));
    reader.take(data.subarray(0, cut));
    reader.take(data.subarray(cut));
    deepEqual(seen, given, `cut at byte ${cut}`);
  }
});
