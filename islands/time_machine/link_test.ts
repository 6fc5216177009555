import assert from "node:assert/strict";
import { deflateRawSync } from "node:zlib";
import { linkQuestion, linkTo, readLinkedQuestion } from "./link.ts";

const HUGE = { note: "x".repeat(11 * 2 ** 20) };

Deno.test("link: one that unpacks to too much says so, and one that is cut says that", async () => {
  const huge = `#question=${deflateRawSync(JSON.stringify(HUGE)).toString("base64url")}`;
  await assert.rejects(readLinkedQuestion(huge), /more than 10 MiB/);
  const small = await linkQuestion({ note: "small" });
  assert.deepEqual(await readLinkedQuestion(small), { note: "small" });
  await assert.rejects(readLinkedQuestion(small.slice(0, -4)), /incomplete/);
});

Deno.test("link: none is made that could not be opened", async () => {
  assert.equal(await linkTo({ scenario: HUGE }, Infinity), null);
});
