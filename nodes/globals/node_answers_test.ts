import "./mod.ts";
import { equal, match } from "node:assert/strict";
import { BATCH_TYPE } from "../../lib/node_api/batch_limits.ts";
import { simulate } from "../client/simulation.ts";

Deno.test("a simulated node screens a batch and writes its lines as a real one does", async () => {
  await simulate({ nodes: 3 }, async (cluster) => {
    const post = (body) =>
      fetch(`${cluster.urls[0]}/kv`, {
        method: "POST",
        headers: { "content-type": BATCH_TYPE },
        body,
      });
    const put = '"method":"put","key":"k","value":"v"';
    const array = await post(`\ufeff[\r\n{"id":1,${put}}\r\n]`);
    equal(array.status, 400);
    match(await array.text(), /opens a JSON array/);
    match(await (await post(`{"id":"\u2028",${put}}`)).text(), /^\{"id":"\\u2028","status":200/);
    const dense = await post(`{"id":1,${put}${',"w":1'.repeat(200_000)}}`);
    match(await dense.text(), /more lists, objects, fields and values/);
  });
});
