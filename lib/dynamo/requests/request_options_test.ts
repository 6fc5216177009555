import assert from "node:assert/strict";
import * as fc from "fast-check";
import { clusterConfig } from "../types/config.ts";
import { resolveOptions, utf8Length, validateRequest, whyFull } from "./request_options.ts";

Deno.test("options: computed UTF-8 lengths match those of TextEncoder", async () => {
  await fc.assert(fc.property(fc.string({ unit: "grapheme" }), (text) => {
    assert.equal(utf8Length(text), new TextEncoder().encode(text).length);
  }));
  const edges = [0x7f, 0x80, 0x7ff, 0x800, 0xd7ff, 0xe000, 0xffff, 0x10000, 0x10ffff];
  assert.deepEqual(edges.map((code) => utf8Length(String.fromCodePoint(code))), [
    ...[1, 2, 2, 3, 3, 3, 3, 4, 4],
  ]);
});

Deno.test("options: invalid keys, values and quorums are refused with a helpful message", () => {
  const config = clusterConfig();
  const get = (key: string, extra = {}) =>
    validateRequest({ method: "get", key, ...extra }, config) ?? "";
  assert.equal(get("k".repeat(1024)), "");
  assert.match(get("k".repeat(1025)), /1 to 1024 bytes.*length is 1025/);
  assert.match(get("ä".repeat(513)), /length is 1026/);
  assert.match(get(""), /length is 0/);
  assert.match(get("k", { r: 4 }), /r must be a whole number from 1 to 3 \(N is 3\).*is 4/);
  assert.match(get("k", { pr: -1 }), /pr must be .* from 0/);
  assert.match(get("k", { timeoutMs: 0 }), /timeoutMs must be .* from 1 to 600000: .* is 0/);
  const put = (bytes: number) =>
    validateRequest({
      method: "put",
      key: "k",
      value: new Uint8Array(bytes).toBase64(),
      contentType: "",
      context: null,
    }, config) ?? "";
  assert.equal(put(1_048_576), "");
  assert.match(put(1_048_577), /at most 1048576 bytes: current length is 1048577/);
});

Deno.test("options: each quorum may be as large as N, and reads and writes need one answer", () => {
  const config = clusterConfig({ n: 5 });
  const allowed = (name: string) =>
    [-1, 0, 1, 1.5, 5, 6].filter((value) =>
      validateRequest({ method: "get", key: "k", [name]: value }, config) === null
    );
  assert.deepEqual([allowed("r"), allowed("w")], [[1, 5], [1, 5]]);
  assert.deepEqual([allowed("pr"), allowed("pw")], [[0, 1, 5], [0, 1, 5]]);
});

Deno.test("options: a request may override each default of the cluster", () => {
  const config = clusterConfig();
  const { r, w, pr, pw, sloppy, timeoutMs } = config;
  const traced = true;
  assert.deepEqual(resolveOptions({}, config), { r, w, pr, pw, sloppy, timeoutMs, traced });
  const given = { r: 3, w: 1, pr: 1, pw: 2, sloppy: false, timeoutMs: 7, traced: false };
  assert.deepEqual(resolveOptions(given, config), given);
});

Deno.test("options: a node is full at its limit of requests or of bytes", () => {
  const config = clusterConfig({ requestsMax: 2, requestBytesMax: 10 });
  assert.equal(whyFull(config, 1, 9), null);
  assert.match(whyFull(config, 2, 0) ?? "", /^This node has 2 requests in flight: try again/);
  assert.match(whyFull(config, 1, 10) ?? "", /has 10 bytes of values under way, and 10 are/);
});
