/**
 * Tests that the islands follow Fresh's rules. Fresh imports each file at the top of `islands/` on
 * the server, treats every exported function as a component, and sends a component's props to the
 * browser.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { h } from "preact";
import { renderToString } from "preact-render-to-string";
import { ISLANDS } from "../../server/assets.ts";
import { dashboardFixture } from "../dashboard/dashboard_fixture.ts";
import { PROJECT } from "../support/sources.ts";

/** For each island, the path of a page that shows it. */
const PAGES: Readonly<Record<typeof ISLANDS[number], string>> = {
  clusters: "/clusters",
  cluster: "/clusters/a",
  comparison: "/runs/compare?run=1&run=1",
  experiments: "/experiments",
  experiment: "/experiments/load-balance",
  workbench: "/experiments/own",
  learn: "/learn",
  lesson: "/learn/siblings",
  choose: "/choose",
  pbs: "/pbs",
  run: "/runs/1",
  simulate: "/simulate",
  style: "/style",
};

Deno.test("islands: the files at the top of the folder are the islands that are bundled", () => {
  const files = [...Deno.readDirSync(join(PROJECT, "islands"))].filter(({ isFile }) => isFile);
  assert.deepEqual(
    files.map(({ name }) => name).toSorted(),
    ISLANDS.map((name) => `${name}.tsx`).toSorted(),
  );
});

Deno.test("islands: each renders without a DOM, from the JSON props of its page", async (t) => {
  assert.equal("document" in globalThis, false);
  await using dashboard = dashboardFixture();
  await dashboard.post("/api/clusters", { name: "a" });
  await dashboard.post("/api/runs", { experiment: "load-balance", set: { rings: 1, nodes: 5 } });
  await (await dashboard.ask("/api/runs/1/events")).text();
  for (const [name, path] of Object.entries(PAGES)) {
    await t.step(name, async () => {
      const module = await import(`../../islands/${name}.tsx`);
      assert.deepEqual(Object.keys(module), ["default"]);
      const page = await (await dashboard.ask(path)).text();
      const [, served, props = ""] =
        /<div id="island">(.*)<\/div><\/main>.*id="island-props">(.*?)<\/script>/s.exec(page) ?? [];
      // Render again from the serialised props: a prop that JSON cannot carry would change the
      // result.
      const rendered = renderToString(h(module.default, JSON.parse(props)));
      assert.match(rendered, /<h1/);
      assert.equal(rendered, served);
    });
  }
});
