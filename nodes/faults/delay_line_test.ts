import { deepEqual, equal } from "node:assert/strict";
import { DelayLine } from "./delay_line.ts";
import { until } from "../../tests/support/until.ts";

/** Returns a delay line whose clock the test sets. Its worker still sleeps in real time. */
function lineAt() {
  const clock = { ms: 0 };
  const line = new DelayLine(() => clock.ms * 1_000);
  const arrived: string[] = [];
  const send = (name: string, ms: number) => line.after(ms, () => arrived.push(name));
  const arrivedBy = async (ms: number, count: number) => {
    clock.ms = ms;
    await until(`${count} messages have arrived`, () => arrived.length >= count);
    return arrived.join("");
  };
  return { line, send, arrived, arrivedBy, [Symbol.dispose]: () => line.close() };
}

Deno.test("an action without a delay runs at once", () => {
  const line = new DelayLine();
  let acted = 0;
  line.after(0, () => acted++);
  line.after(-1, () => acted++);
  line.after(NaN, () => acted++);
  equal(acted, 3);
  line.close();
});

Deno.test("messages arrive in the order of their delays, and equal delays in the order of sending", async () => {
  using at = lineAt();
  for (const [name, ms] of Object.entries({ d: 20, a: 2, b: 9, c: 9, e: 30 })) at.send(name, ms);
  equal(await at.arrivedBy(30, 5), "abcde");
});

Deno.test("no message is earlier than the tolerance allows", async () => {
  using at = lineAt();
  for (const [name, ms] of Object.entries({ a: 0.3, b: 0.4, c: 12, d: 12.1 })) at.send(name, ms);
  equal(await at.arrivedBy(0.3, 1), "a");
  equal(await at.arrivedBy(12, 3), "abc");
});

Deno.test("a message sent when another one arrives is delayed too", async () => {
  using at = lineAt();
  at.line.after(4, () => at.send("b", 4));
  at.send("a", 4);
  equal(await at.arrivedBy(4, 1), "a");
  equal(await at.arrivedBy(8, 2), "ab");
});

Deno.test("afterInOrder keeps the order, even when delays become shorter", async () => {
  using at = lineAt();
  const send = (name: string, ms: number) => at.line.afterInOrder(ms, () => at.arrived.push(name));
  send("a", 0);
  deepEqual(at.arrived, ["a"], "nothing is held, so it runs at once");
  for (const [name, ms] of Object.entries({ b: 20, c: 0, d: 5 })) send(name, ms);
  equal(await at.arrivedBy(20, 4), "abcd");
  send("e", 0);
  equal(at.arrived.at(-1), "e", "nothing is held any more");
});

Deno.test("a closed line drops what it held", async () => {
  using at = lineAt();
  at.send("a", 5);
  equal(at.line.length, 1);
  at.line.close();
  equal(at.line.length, 0);
  at.send("b", 4);
  equal(await at.arrivedBy(5, 1), "b");
});
