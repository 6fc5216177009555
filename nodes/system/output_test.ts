import { equal, match, ok } from "node:assert/strict";
import { Output } from "./output.ts";

/** Returns a fake stream whose writes wait for `ready`, and take at most 4,096 bytes each. */
function streamOf(ready: () => Promise<void>) {
  const stream = {
    text: "",
    write: async (bytes: Uint8Array) => {
      await ready();
      const taken = bytes.subarray(0, 4_096);
      stream.text += new TextDecoder().decode(taken);
      return taken.length;
    },
  };
  return stream;
}

Deno.test("lines that cannot be written are lost and counted, and later ones are written", async () => {
  let isFull = true;
  const stream = streamOf(() => isFull ? Promise.reject(new Error("no space")) : Promise.resolve());
  const output = new Output(stream);
  for (const line of ["a", "b", "c"]) output.print(line);
  await output.written();
  isFull = false;
  output.print("d");
  await output.written();
  equal(stream.text, "d\n(3 lines were lost: they could not be written)\n");
});

Deno.test("only so many lines wait for a reader, and they stay in order", async () => {
  const reading = Promise.withResolvers<void>();
  const stream = streamOf(() => reading.promise);
  const output = new Output(stream);
  for (let i = 0; i < 3_000; i++) output.print(`${i}`.padEnd(1_000));
  reading.resolve();
  await output.written();
  const lines = stream.text.trimEnd().split("\n");
  const note = lines.pop() ?? "";
  ok(lines.length < 1_100, `${lines.length} lines`);
  ok(lines.every((line, i) => Number(line) === i));
  match(note, new RegExp(`^\\(${3_000 - lines.length} lines were lost`));
});
