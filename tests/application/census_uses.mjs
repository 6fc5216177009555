// Uses of the names that `census_table.mjs` calls simulated or waited for, but that are no wrappers
// themselves. Each use must end in a run, and return the same in every run.
import assert from "node:assert/strict";
import nodeCrypto from "node:crypto";
import { once } from "node:events";
import fs from "node:fs";
import http from "node:http";
import net from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import timers from "node:timers";
import promises from "node:timers/promises";
import { promisify } from "node:util";
import zlib from "node:zlib";

const OWN_FILE = new URL(import.meta.url);

/** Fails unless `wait`, which is asked to wait for a second, takes a virtual one. */
async function waitsVirtually(wait) {
  const before = performance.now();
  await wait(1_000);
  assert.equal(performance.now() - before, 1_000);
}

/** Listens on a port in memory, and returns the answer that `ask` gets from there. */
async function answerOf(server, ask) {
  await once(server.listen(3000), "listening");
  return await text(await ask()).finally(() => server.close());
}

async function written(streamOf) {
  const folder = fs.mkdtempSync(join(tmpdir(), "census-"));
  await once(streamOf(join(folder, "file")).end("tea"), "close");
  fs.rmSync(folder, { recursive: true });
}

const piped = (stream) => new Response(new Blob(["tea"]).stream().pipeThrough(stream)).bytes();

/** The three forms of each method of zlib, which is used with the method that reverses it. */
const ZLIB = [
  ["BrotliCompress", "BrotliDecompress"],
  ["Deflate", "Inflate"],
  ["DeflateRaw", "InflateRaw"],
  ["Gzip", "Gunzip"],
  ["Gzip", "Unzip"],
  ["ZstdCompress", "ZstdDecompress"],
].flatMap((pair) => {
  const use = (create) => () => text(create(pair[0]).end("tea").pipe(create(pair[1])));
  const lower = (name) => name[0].toLowerCase() + name.slice(1);
  const [pack, unpack] = pair.map((name) => promisify(zlib[lower(name)]));
  return pair.flatMap((name) => [
    [`node:zlib.${lower(name)}`, () => pack("tea").then(unpack)],
    [`node:zlib.${name}`, use((each) => new zlib[each]())],
    [`node:zlib.create${name}`, use((each) => zlib[`create${each}`]())],
  ]);
});

export const USES = {
  Math: () => Math.random(),
  "node:crypto.getRandomValues": () => nodeCrypto.getRandomValues(new Uint8Array(8)),
  AbortSignal: () => waitsVirtually((ms) => once(AbortSignal.timeout(ms), "abort")),
  "Intl.DateTimeFormat": () =>
    assert.equal(new Intl.DateTimeFormat("sv", { timeZone: "UTC" }).format(), "2025-01-01"),
  "node:timers": () => waitsVirtually((ms) => new Promise((wake) => timers.setTimeout(wake, ms))),
  "node:timers/promises": () => waitsVirtually(promises.setTimeout),
  "node:net": () => answerOf(net.createServer((each) => each.end("tea")), () => net.connect(3000)),
  "node:http": () =>
    answerOf(
      http.createServer((_, answer) => answer.end("tea")),
      async () => (await once(http.get("http://localhost:3000"), "response"))[0],
    ),

  CompressionStream: () => piped(new CompressionStream("deflate")),
  DecompressionStream: () => assert.rejects(piped(new DecompressionStream("deflate"))),
  ...Object.fromEntries(ZLIB),
  "node:fs.createReadStream": () => text(fs.createReadStream(OWN_FILE)),
  "node:fs.ReadStream": () => text(new fs.ReadStream(OWN_FILE)),
  "node:fs.FileReadStream": () => text(new fs.FileReadStream(OWN_FILE)),
  "node:fs.createWriteStream": () => written(fs.createWriteStream),
  "node:fs.WriteStream": () => written((path) => new fs.WriteStream(path)),
  "node:fs.FileWriteStream": () => written((path) => new fs.FileWriteStream(path)),
  async "node:fs.Dir"() {
    await Array.fromAsync(await fs.promises.opendir(new URL(".", OWN_FILE)));
  },
  async "Deno.FsFile"() {
    return await new Response((await Deno.open(OWN_FILE)).readable).text();
  },
  async "Deno.KvListIterator"() {
    const kv = await Deno.openKv(":memory:");
    await kv.set(["tea"], 1);
    return await Array.fromAsync(kv.list({ prefix: [] }), ({ key }) => key).finally(() =>
      kv.close()
    );
  },
  "Deno.Kv.list": () => USES["Deno.KvListIterator"](),
};
