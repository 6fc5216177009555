import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { linkQuestion, linkTo, readLinkedQuestion } from "./link.ts";

const HUGE = { note: "x".repeat(11 * 2 ** 20) };

Deno.test("link: one that unpacks to too much says so, and one that is cut says that", async () => {
  const huge = `#question=${deflateRawSync(JSON.stringify(HUGE)).toString("base64url")}`;
  await assert.rejects(readLinkedQuestion(huge), /more than 10 MiB/);
  const small = await linkQuestion({ note: "small" });
  assert.deepEqual(await readLinkedQuestion(small), { note: "small" });
  await assert.rejects(readLinkedQuestion(small.slice(0, -12)), /incomplete/);
  // A cut that removes only the end marker of the compressed data may leave the whole question.
  for (let length = "#question=".length; length < small.length; length++) {
    await readLinkedQuestion(small.slice(0, length)).then(
      (question) => assert.deepEqual(question, { note: "small" }),
      (error) => assert.match(error.message, /incomplete/),
    );
  }
});

Deno.test("link: it is base64url without padding, and opens with padding too", async () => {
  let all = "";
  for (let length = 100; length < 106; length++) {
    const question = Array.from({ length }, (_, i) => i ** 3);
    const text = (await linkQuestion(question)).slice("#question=".length);
    assert.deepEqual(JSON.parse(inflateRawSync(Buffer.from(text, "base64url"))), question);
    for (const each of [text, text.padEnd(4 * Math.ceil(text.length / 4), "=")]) {
      assert.deepEqual(await readLinkedQuestion(`#question=${each}`), question);
    }
    all += text;
  }
  assert.deepEqual(new Set(all.match(/[^a-z0-9]/gi)), new Set("-_"));
});

Deno.test("link: none is made that could not be opened", async () => {
  assert.equal(await linkTo({ scenario: HUGE }, Infinity), null);
});
