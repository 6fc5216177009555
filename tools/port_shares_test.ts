import assert from "node:assert/strict";
import { freePorts } from "../nodes/system/ports.ts";
import { tryPortShare } from "./port_shares.ts";

Deno.test("port shares: no two lanes have the same, and one that is given back is free", () => {
  const [first] = freePorts("127.0.0.1", 8);
  using stack = new DisposableStack();
  const shares = [];
  for (let share; (share = tryPortShare(first)) !== null;) shares.push(share);
  const last = shares.pop();
  shares.forEach((share) => stack.use(share));
  last[Symbol.dispose]();
  const names = [...shares, last].map(({ env }) => env.DYNAMO_FREE_PORTS_SHARE);
  assert.equal(new Set(names).size, names.length);
  assert.deepEqual(stack.use(tryPortShare(first)).env, last.env);
});
