import assert from "node:assert/strict";
import { freePorts, shareOfFreePorts } from "./ports.ts";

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
