import assert from "node:assert/strict";
import { join } from "node:path";
import { readLines } from "../../cluster/launcher/text_lines.ts";
import { freePorts, shareOfFreePorts, takenPorts } from "./ports.ts";

const HOST = "127.0.0.1";

Deno.test("free ports are distinct, usable, and outside the ephemeral range", () => {
  const ports = freePorts(HOST, 8);
  assert.equal(new Set(ports).size, 8);
  const listeners = ports.map((port) => Deno.listen({ hostname: HOST, port }));
  // While the first ports are taken, a second search must find different ones.
  const others = freePorts(HOST, 8);
  assert.equal(new Set([...ports, ...others]).size, 16);
  for (const listener of listeners) listener.close();
  for (const port of [...ports, ...others]) assert.ok(port >= 12_000 && port < 32_000, `${port}`);
});

Deno.test("programs with different shares find their free ports in different ranges", async () => {
  const ports = JSON.stringify(new URL("./ports.ts", import.meta.url));
  // `Deno.listen` is faked, because really listening would take ports from parallel tests.
  const script = `import { freePorts } from ${ports};
    Deno.listen = () => ({ close() {} });
    console.log(JSON.stringify(freePorts("${HOST}", 200)));`;
  const inShare = async (index: number) => {
    const env = shareOfFreePorts(index, 80);
    const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["eval", script],
      env,
    }).output();
    return new TextDecoder().decode(stdout.length > 0 ? stdout : stderr);
  };
  for (const [index, least] of [[0, 12_000], [79, 31_750]] as const) {
    const found: number[] = JSON.parse(await inShare(index));
    assert.equal(found.filter((port) => port >= least && port < least + 250).length, 200);
  }
  assert.match(await inShare(80), /must be i\/n with i from 1 to n: current value is 81\/80/);
});

Deno.test("a taken port is reported with its process, a free one is not reported", async () => {
  const listener = Deno.listen({ hostname: HOST, port: 0 });
  const [free = 0] = freePorts(HOST, 1);
  try {
    const taken = await takenPorts(HOST, [free, listener.addr.port]);
    assert.equal(taken.length, 1);
    assert.equal(taken[0]?.port, listener.addr.port);
    assert.match(taken[0]?.reason ?? "", new RegExp(`^pid ${Deno.pid} \\(deno[^)]*\\)$`));
  } finally {
    listener.close();
  }
});

Deno.test("a process that runs a script is reported with the script, without flags", async () => {
  const directory = await Deno.makeTempDir({ prefix: "dynamo-test-" });
  const script = join(directory, "holder.ts");
  await Deno.writeTextFile(
    script,
    `const { addr } = Deno.listen({ hostname: "${HOST}", port: 0 });
     console.log((addr as Deno.NetAddr).port);
     await Deno.stdin.readable.pipeTo(new WritableStream());`,
  );
  try {
    await using child = new Deno.Command(Deno.execPath(), {
      args: ["run", "--quiet", "--no-prompt", `--allow-net=${HOST}`, script, "--id", "n1"],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    const port = Promise.withResolvers<number>();
    const heard = readLines(child.stdout, (line) => port.resolve(Number(line)))
      .then(() => port.reject(new Error("the process ended without printing a port")));
    const [taken] = await takenPorts(HOST, [await port.promise]);
    assert.equal(taken?.reason, `pid ${child.pid} (deno ${script})`);
    await child.stdin.close();
    await heard;
  } finally {
    await Deno.remove(directory, { recursive: true });
  }
});

Deno.test("an address of another machine is reported as such", async () => {
  // 192.0.2.1 is reserved for documentation (RFC 5737), so this machine cannot listen on it.
  const taken = await takenPorts("192.0.2.1", [12_345]);
  assert.equal(taken.length, 1);
  assert.match(taken[0]?.reason ?? "", /address/i);
});

Deno.test("a port is not given out twice in a row, nor while a stopped node has it", () => {
  const { random } = Math;
  // Make every search begin at the same port. Its later draws are random again.
  const first = random();
  const search = () => {
    Math.random = () => (Math.random = random, first);
    return freePorts(HOST, 1)[0];
  };
  try {
    const [a, b] = [search(), search()];
    assert.notEqual(a, b);
    const even = Array.from({ length: 10_000 }, (_, i) => 12_000 + 2 * i);
    assert.deepEqual(freePorts(HOST, 2, even).map((port) => port % 2), [1, 1]);
  } finally {
    Math.random = random;
  }
});
