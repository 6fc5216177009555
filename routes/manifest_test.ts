import assert from "node:assert/strict";
import { relative } from "node:path";
import { fileURLToPath } from "node:url";
import { filesBelow } from "../tests/support/sources.ts";
import { METHODS } from "../server/fresh/fresh.ts";
import { patternOf, specialNameOf } from "../server/fresh/route_paths.ts";
import { manifest } from "./manifest.ts";

const FOLDER = fileURLToPath(new URL(".", import.meta.url));

/** Returns the route files that Fresh would find: all but the tests. */
async function routeFiles(): Promise<string[]> {
  const found: string[] = [];
  for await (const path of filesBelow(FOLDER)) {
    const file = `./${relative(FOLDER, path).replaceAll("\\", "/")}`;
    const isRoute = /\.tsx?$/.test(file) && !/_test\.tsx?$/.test(file);
    if (isRoute && file !== "./manifest.ts") found.push(file);
  }
  return found.toSorted();
}

Deno.test("the manifest has every route file under its own path", async () => {
  assert.deepEqual(Object.keys(manifest).toSorted(), await routeFiles());
  for (const [file, module] of Object.entries(manifest)) {
    assert.equal(await import(new URL(file, import.meta.url).href), module, file);
  }
});

Deno.test("the files are served at these URLs", () => {
  const served = Object.entries(manifest).filter(([file]) => specialNameOf(file) === null)
    .flatMap(([file, { handler = {} }]) => {
      // The handlers that are functions come from `postOnly`; `_error_test.ts` tries their methods.
      const methods = typeof handler === "function"
        ? ["POST"]
        : METHODS.filter((method) => method in handler);
      assert.ok(methods.length > 0, `${file} has a handler`);
      return methods.map((method) => `${method} ${patternOf(file)}`);
    });
  assert.deepEqual(served.toSorted(), [
    "DELETE /api/clusters/:id",
    "DELETE /api/clusters/:id/autoscale",
    "DELETE /api/clusters/:id/faults",
    "DELETE /api/clusters/:id/faults/:fault",
    "DELETE /api/clusters/:id/kv/:key",
    "DELETE /api/clusters/:id/load",
    "DELETE /api/clusters/:id/load/:run",
    "DELETE /api/clusters/:id/nodes/:node",
    "DELETE /api/clusters/:id/plans/:plan",
    "DELETE /api/runs/:id",
    "GET /",
    "GET /api/clusters",
    "GET /api/clusters/:id",
    "GET /api/clusters/:id/autoscale",
    "GET /api/clusters/:id/events",
    "GET /api/clusters/:id/faults",
    "GET /api/clusters/:id/kv",
    "GET /api/clusters/:id/kv/:key",
    "GET /api/clusters/:id/load",
    "GET /api/clusters/:id/load/:run",
    "GET /api/clusters/:id/load/:run/files/:file",
    "GET /api/clusters/:id/ring/:key",
    "GET /api/clusters/:id/transfers",
    "GET /api/docs",
    "GET /api/experiments",
    "GET /api/openapi.json",
    "GET /api/runs",
    "GET /api/runs/:id",
    "GET /api/runs/:id/events",
    "GET /api/runs/:id/files/:file",
    "GET /api/runs/:id/report",
    "GET /assets/:hash/:file{.+}",
    "GET /choose",
    "GET /clusters",
    "GET /clusters/:id",
    "GET /docs/:page",
    "GET /experiments",
    "GET /experiments/:name",
    "GET /experiments/own",
    "GET /icon.svg",
    "GET /learn",
    "GET /learn/:lesson",
    "GET /learn/bugs",
    "GET /learn/bugs/:lesson",
    "GET /learn/own",
    "GET /pbs",
    "GET /runs",
    "GET /runs/:id",
    "GET /runs/compare",
    "GET /simulate",
    "GET /style",
    "POST /api/clusters",
    "POST /api/clusters/:id/:act",
    "POST /api/clusters/:id/accept-loss",
    "POST /api/clusters/:id/faults",
    "POST /api/clusters/:id/load",
    "POST /api/clusters/:id/load/:run/stop",
    "POST /api/clusters/:id/nodes",
    "POST /api/clusters/:id/nodes/:node/:act",
    "POST /api/clusters/:id/nodes/:node/replace",
    "POST /api/runs",
    "POST /api/runs/:id/resume",
    "POST /api/runs/:id/stop",
    "POST /clusters",
    "POST /clusters/:id/:act",
    "POST /clusters/:id/accept-loss",
    "POST /clusters/:id/commit",
    "POST /clusters/:id/discard",
    "POST /clusters/:id/end",
    "POST /clusters/:id/faults",
    "POST /clusters/:id/faults/end",
    "POST /clusters/:id/kv",
    "POST /clusters/:id/load",
    "POST /clusters/:id/nodes/:node/:act",
    "POST /clusters/:id/plan",
    "POST /experiments/:name",
    "POST /experiments/own",
    "POST /pbs",
    "POST /runs/:id/:act",
    "PUT /api/clusters/:id/autoscale",
    "PUT /api/clusters/:id/kv/:key",
    "PUT /api/clusters/:id/load/:run",
  ]);
});

Deno.test("a route with a page says what GET does, or Fresh would render it without data", () => {
  for (const [file, { handler = {}, default: page }] of Object.entries(manifest)) {
    if (page === undefined || specialNameOf(file) !== null) continue;
    assert.ok(typeof handler === "function" || "GET" in handler, file);
  }
});

Deno.test("every API route describes all of its methods", () => {
  const undescribed = ["./api/docs.tsx", "./api/openapi.json.ts"];
  for (const [file, { handler, openapi }] of Object.entries(manifest)) {
    if (!file.startsWith("./api/") || undescribed.includes(file)) continue;
    assert.deepEqual(Object.keys(openapi ?? {}), Object.keys(handler ?? {}), file);
  }
});
