import { equal, throws } from "node:assert/strict";
import { SIP_BYTES, SipHash } from "./sip_hash.ts";

const hash = new SipHash(Uint8Array.from({ length: 16 }, (_, i) => i));

function hashOf(message: Uint8Array): string {
  const bytes = new Uint8Array(message.length + SIP_BYTES);
  bytes.set(message);
  hash.append(bytes, message.length);
  return bytes.slice(message.length).toHex();
}

Deno.test("SipHash: the reference implementation's results for 128 bits", () => {
  const first = (length: number) => Uint8Array.from({ length }, (_, i) => i);
  equal(hashOf(first(0)), "a3817f04ba25a8e66df67214c7550293");
  equal(hashOf(first(1)), "da87c1d86b99af44347659119b22fc45");
  equal(hashOf(first(2)), "8177228da4a45dc7fca38bdef60affe4");
});

Deno.test("SipHash: the result of OpenSSL for several words", () => {
  const text = new TextEncoder().encode("hello world, this is a longer text");
  equal(hashOf(text), "d1fd84dc9d1dc783c1a436954eb8c72a");
});

Deno.test("SipHash: a key must have 16 bytes", () => {
  throws(() => new SipHash(new Uint8Array(15)), /16 bytes: it has 15/);
});
