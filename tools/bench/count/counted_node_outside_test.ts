/** Tests a node that runs under valgrind, which must be on the PATH. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { CountedNode } from "./counted_node.ts";

const PROGRAM = `
  const text = JSON.stringify(Array.from({ length: 20_000 }, (_, i) => i));
  setInterval(() => {
    for (let i = 0; i < 20; i++) JSON.parse(text);
  }, 100);
  console.log('{"ready":true}');
`;

Deno.test("a count follows the work that a node's timer does, and time alone adds little", async () => {
  const directory = await Deno.makeTempDir();
  const program = join(directory, "program.js");
  await Deno.writeTextFile(program, PROGRAM);
  const node = new CountedNode(directory, [program]);
  const countOf = async (steps, ms) => {
    const before = await node.count();
    for (let step = 0; step < steps; step++) {
      await node.pass(ms);
      await node.turn();
    }
    return await node.count() - before;
  };
  try {
    while (!node.isReady) await node.turn();
    await countOf(20, 100);
    const once = await countOf(10, 100);
    const twice = await countOf(20, 100);
    assert.ok(Math.abs(twice / once - 2) < 0.02, `${once} and ${twice}`);
    const idle = await countOf(10, 9);
    assert.ok(idle < once / 100, `${idle} while no timer is due, of ${once}`);
  } finally {
    await node.close();
    await Deno.remove(directory, { recursive: true });
  }
});
