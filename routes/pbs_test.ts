import assert from "node:assert/strict";
import { dashboardFixture } from "../tests/dashboard/dashboard_fixture.ts";

Deno.test("the staleness page answers without scripts", async () => {
  const { ask } = dashboardFixture();
  const html = await (await ask("/pbs?r=1&w=1")).text();
  assert.match(html, /R = 3, W = 1 meets the target/);
  assert.match(html, /W=2 survives one lost disk.*for this store, where any owner/s);
  assert.match(html, /name="latency" value="all=LNKD-DISK"/);
  assert.match(html, /<a href="\?r=2&amp;w=2"/);
  assert.match(html, /<svg [^>]*aria-label="Reads that see the write"/);
});

Deno.test("the staleness page opens on a trade-off, and an empty query keeps its answer", async () => {
  const { ask } = dashboardFixture();
  const html = await (await ask("/pbs")).text();
  assert.match(html, /R = 2, W = 2 meets the target.*R=1 W=1.*too stale.*too slow/s);
  assert.match(html, /<a href="\?read=2&amp;r=1&amp;w=1"/);
  assert.match(await (await ask("/pbs?utm_source=x")).text(), /R = 2, W = 2 meets the target/);
  assert.match(await (await ask("/pbs?")).text(), /R = 3, W = 1 meets the target/);
});

Deno.test("a wrong field is shown with its error, and samples become a latency", async () => {
  const { ask, submit } = dashboardFixture();
  const wrong = await ask("/pbs?n=99");
  assert.equal(wrong.status, 400);
  assert.match(await wrong.text(), /must be a whole number from 1 to 10: it is &#39;99&#39;|'99'/);

  const taken = await submit("/pbs", { samples: "W,A,R,S\n4,1,1,1\n", unit: "ms" });
  assert.equal(taken.status, 303);
  const address = taken.headers.get("Location") ?? "";
  assert.equal(new URLSearchParams(address.split("?")[1]).get("latency"), "W=4;A=1;R=1;S=1");
  assert.match(await (await ask(address)).text(), /Read 4 latencies .* median 1 ms, largest 4 ms/);
  const refused = await submit("/pbs", { samples: "W,A\n1,2\n", unit: "ms" });
  assert.equal(refused.status, 400);
  assert.match(await refused.text(), /the columns must be W, A, R and S/);
});
