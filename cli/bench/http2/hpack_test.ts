import { deepEqual, equal, throws } from "node:assert/strict";
import * as fc from "fast-check";
import { Http2Error } from "../../../nodes/rpc/http2/request.ts";
import { decodeHeaders, encodeHeaders } from "./hpack.ts";

const decoded = (hex: string) =>
  Object.fromEntries(decodeHeaders(Uint8Array.fromHex(hex.replaceAll(" ", ""))));

Deno.test("the examples of RFC 7541 are decoded", () => {
  // The examples C.2.1 and C.2.3 of RFC 7541: literal headers with a new name.
  deepEqual(decoded("400a 6375 7374 6f6d 2d6b 6579 0d63 7573 746f 6d2d 6865 6164 6572"), {
    "custom-key": "custom-header",
  });
  deepEqual(decoded("1008 7061 7373 776f 7264 0673 6563 7265 74"), { password: "secret" });
  // From example C.4.3 of RFC 7541: a name and a value in Huffman code.
  deepEqual(decoded("4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf"), {
    "custom-key": "custom-value",
  });
  // Example C.6.1 of RFC 7541: a status, and three standard headers that the decoder skips.
  const response = "4882 6402 5885 aec3 771a 4b61 96d0 7abe 9410 54d4 44a8 2005 9504 0b81 66e0 " +
    "82a6 2d1b ff6e 919d 29ad 1718 63c7 8f0b 97c8 e9ae 82ae 43d3";
  deepEqual(decoded(response), { ":status": "302" });
});

Deno.test("a status of the static table is decoded, also after a new size of the dynamic one", () => {
  deepEqual(decoded("88"), { ":status": "200" });
  deepEqual(decoded("20 8e"), { ":status": "500" });
});

Deno.test("headers are encoded as in RFC 7541, C.2.3, and are decoded again at every length", () => {
  equal(
    encodeHeaders(new Map([["password", "secret"]])).toHex(),
    "100870617373776f726406736563726574",
  );
  for (const length of [0, 126, 127, 128, 254, 255, 256, 16_510, 16_511]) {
    const headers = new Map([["name", "v".repeat(length)], ["next", "one"]]);
    deepEqual(decodeHeaders(encodeHeaders(headers)), headers);
  }
});

Deno.test("invalid headers are refused with the reason", () => {
  throws(() => decoded("be"), /entry 62, which no table has/);
  throws(() => decoded("80"), /entry 0/);
  throws(() => decoded("00 05 6162"), /end too early/);
  throws(() => decoded("00 7f ff ff ff ff 01"), /too large/);
  throws(() => decoded("00 84 ff ff ff ff 00"), /invalid Huffman code/);
});

Deno.test("any bytes are decoded or refused", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 40 }), (block) => {
    try {
      decodeHeaders(block);
    } catch (error) {
      if (!(error instanceof Http2Error)) throw error;
    }
  }));
});
