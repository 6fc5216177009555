import assert from "node:assert/strict";
import { jsonInit } from "../../../../contract/ask_api.ts";
import { dashboardFixture } from "../../../../tests/dashboard/dashboard_fixture.ts";

const PATH = "/api/clusters/a/autoscale";

Deno.test("the autoscaler is switched on and off, and bad settings leave it as it is", async () => {
  const { ask, post } = dashboardFixture();
  await post("/api/clusters", { name: "a", nodes: 4 });
  const settings = async () => (await (await ask(PATH)).json()).settings;
  assert.equal(await settings(), null);
  assert.equal((await ask(PATH, jsonInit("PUT", { nodesMin: 4, nodesMax: 8 }))).status, 200);
  for (
    const [body, detail] of [
      [{ nodesMin: 4 }, /nodesMax must be a whole number from 1 to 32: it is missing/],
      [{ nodesMin: 8, nodesMax: 4 }, /the lower one first: current value is 8\.\.4/],
      [{ nodesMin: 1, nodesMax: 2 }, /at least N=3/],
    ] as const
  ) {
    const answer = await ask(PATH, jsonInit("PUT", body));
    assert.equal(answer.status, 400);
    assert.match((await answer.json()).detail, detail);
  }
  assert.equal((await settings()).nodesMax, 8);
  assert.equal((await ask(PATH, { method: "DELETE" })).status, 204);
  assert.equal(await settings(), null);
});
