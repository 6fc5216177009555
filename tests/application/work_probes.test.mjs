// Tests that files, compression and timers behave the same in a simulated run as outside it, and
// finish before a virtual timeout fires.
import { probe } from "./probe.mjs";
import { Buffer } from "node:buffer";
import nodeCrypto from "node:crypto";
import { lookup } from "node:dns/promises";
import { once } from "node:events";
import fs, { readFile } from "node:fs";
import files, { writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { promisify } from "node:util";
import zlib, { gzip } from "node:zlib";

const TEXT = "a line of tea\n".repeat(20_000);
const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));
const codeOf = (work) => work.then(() => "no error", ({ code }) => code);

async function listOf(items) {
  const list = [];
  for await (const item of items) list.push(item);
  return list;
}

/** A stream source that sleeps before each piece. */
async function* slowly() {
  for (const piece of ["one", "two"]) yield await sleep(2).then(() => Buffer.from(piece));
}

/**
 * Declares a probe of file operations. `observe` gets a file that contains the text, an unused path
 * beside it, and their folder.
 */
function probeFiles(name, observe) {
  probe(name, async () => {
    const folder = await files.mkdtemp(join(tmpdir(), "probe-"));
    await writeFile(join(folder, "tea"), TEXT);
    try {
      return await observe(join(folder, "tea"), join(folder, "new"), folder);
    } finally {
      await files.rm(folder, { recursive: true });
    }
  });
}

probeFiles("fs with callbacks", async (file, free) => {
  const fd = await promisify(fs.open)(file, "r");
  const { buffer } = await promisify(fs.read)(fd, Buffer.alloc(4), 0, 4, 2);
  await promisify(fs.close)(fd);
  return [
    String(buffer),
    await promisify(readFile)(file, "utf8") === TEXT,
    await promisify(fs.exists)(file),
    await codeOf(promisify(fs.realpath.native)(free)),
    await codeOf(promisify(fs.stat)({})),
  ];
});

probeFiles("fs with promises", async (file, free, folder) => {
  await files.cp(file, free);
  await writeFile(free, slowly());
  await files.appendFile(free, "three");
  return [
    await Promise.all([files.readFile(free, "utf8"), codeOf(files.mkdir(file))]),
    (await listOf(await files.opendir(folder))).map(({ name }) => name).sort(),
    await listOf(files.glob?.("t*", { cwd: folder }) ?? []),
  ];
});

probeFiles("a file's handle", async (file, free) => {
  const [reader, writer] = [await files.open(file), await files.open(free, "w")];
  await writer.write("zero");
  await writer.writeFile(slowly());
  await writer.sync();
  await writer.close();
  const web = await files.open(free);
  const pieces = await listOf(web.readableWebStream());
  await web.close();
  return [
    pieces.map((each) => String(Buffer.from(each))),
    (await listOf(reader.readLines())).length,
  ];
});

probeFiles("streams of files", async (file, free) => {
  await pipeline(fs.createReadStream(file), zlib.createGzip(), fs.createWriteStream(free));
  const [{ code }] = await once(fs.createReadStream(`${free}.not`), "error");
  return [code, await text(fs.createReadStream(free).pipe(zlib.createGunzip())) === TEXT];
});

if ("Deno" in globalThis) {
  probeFiles("Deno's files", async (file, free, folder) => {
    await (await Deno.open(file)).readable.pipeTo((await Deno.create(free)).writable);
    const isCopied = await Deno.readTextFile(free) === TEXT;
    await Deno.writeFile(free, ReadableStream.from(slowly()));
    return [
      isCopied,
      await new Response((await Deno.open(free)).readable).text(),
      (await listOf(Deno.readDir(folder))).length,
      await codeOf(Deno.stat(`${free}.not`)),
    ];
  });
}

for (
  const [pack, unpack] of [
    [gzip, "gunzip"],
    [zlib.brotliCompress, "brotliDecompress"],
    [zlib.zstdCompress, "zstdDecompress"],
  ]
) {
  if (pack === undefined) continue;
  probe(`zlib's ${unpack}, at once and as a stream`, async () => {
    const packed = await promisify(pack)(TEXT);
    const stream = zlib[`create${unpack[0].toUpperCase()}${unpack.slice(1)}`];
    return [
      String(await promisify(zlib[unpack])(packed)) === TEXT,
      await text(stream().end(packed)) === TEXT,
      await codeOf(text(Readable.from(slowly()).pipe(stream()))),
    ];
  });
}

probe("CompressionStream", async () => {
  const packed = new Blob([TEXT, TEXT]).stream().pipeThrough(new CompressionStream("gzip"));
  return (await new Response(packed.pipeThrough(new DecompressionStream("gzip"))).text()).length;
});

probe("a form with a file", async () => {
  const form = new FormData();
  form.set("file", new Blob([TEXT]));
  return await (await new Response(form).formData()).get("file").text() === TEXT;
});

probe("node:crypto with callbacks", async () => {
  const call = (name, ...args) => promisify(nodeCrypto[name])(...args);
  const { publicKey, privateKey } = await call("generateKeyPair", "ed25519");
  const data = Buffer.from(TEXT);
  return [
    await call("verify", null, data, publicKey, await call("sign", null, data, privateKey)),
    nodeCrypto.sign(null, data, privateKey).length,
    Buffer.from(await call("hkdf", "sha256", "key", "salt", "info", 8)).toString("hex"),
    (await call("generateKey", "hmac", { length: 256 })).symmetricKeySize,
    await call("checkPrime", await call("generatePrime", 64, { bigint: true })),
  ];
});

probe("a lookup of localhost with a promise", async () => (await lookup("localhost")).address);

probe("compiling WebAssembly", async () => {
  // The module has 16,000 empty functions, so that it is compiled on another thread.
  const count = [0x80, 0x7d];
  const bytes = Buffer.concat([
    Buffer.from([0, 97, 115, 109, 1, 0, 0, 0, 1, 4, 1, 0x60, 0, 0, 3, 0x82, 0x7d, ...count]),
    Buffer.alloc(16_000),
    Buffer.from([10, 0x82, 0xf7, 0x02, ...count]),
    Buffer.alloc(48_000, Buffer.from([2, 0, 11])),
  ]);
  return [
    Object.keys((await WebAssembly.instantiate(await WebAssembly.compile(bytes))).exports),
    await WebAssembly.compile(bytes.subarray(1)).catch(({ name }) => name),
  ];
});

probe("timers", async () => {
  const seen = [];
  for (const name of ["first", "second"]) setTimeout(() => seen.push(name), 1);
  clearTimeout(setTimeout(() => seen.push("cleared"), 1));
  queueMicrotask(() => seen.push("microtask"));
  await sleep(5);
  const signal = AbortSignal.timeout(1);
  await once(signal, "abort");
  return [seen, signal.reason.name];
});
