import assert from "node:assert/strict";
import { sizeOf } from "./message_size.ts";

Deno.test("the size of a message is the length of its JSON", () => {
  const version = { value: null, contentType: 'a;b="c"', dot: ["n1", 10], clock: [], stampUs: 0 };
  const siblings = [version, {
    ...version,
    value: "",
    clock: [["n2", 99, 1e15]],
    dots: [["n", 1]],
  }];
  for (
    const message of [
      {},
      { key: "\\é\n\ud800😀", hintFor: undefined, list: [[], undefined, true, -1, 0.5, 1e21, NaN] },
      { method: "replica.put", siblings },
      { status: "written", siblings: 2 },
      // A real node attaches the encoded siblings to its request in this way, and JSON leaves them
      // out.
      { siblings, encoded: { siblings, toJSON: () => undefined } },
    ]
  ) assert.equal(sizeOf(message), JSON.stringify(message).length, JSON.stringify(message));
});
