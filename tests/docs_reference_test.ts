/** The reference pages list what the code has. */
import assert from "node:assert/strict";
import { PROBLEM_CODES, statusOf } from "../nodes/http/problems.ts";
import { withNode } from "../nodes/rest/rest_under_test.ts";
import { CONFIGURATION_PAGE, withCurrentTables } from "../tools/configuration_tables.ts";

const API = await Deno.readTextFile(new URL("../docs/http-api.md", import.meta.url));

Deno.test("docs/configuration.md has the settings of this version", async () => {
  const page = await Deno.readTextFile(CONFIGURATION_PAGE);
  assert.equal(page, withCurrentTables(page), "run: deno run -A tools/configuration_tables.ts");
  assert.match(page, /^\| `--n` \| 3 \| 1 to 20 \| fixed \|/m);
  assert.match(page, /^\| `--timeout-ms` \| 2,000 \| 1 to 600,000 ms \| tunable \|/m);
});

Deno.test("docs/http-api.md has every problem of a node, with its status", () => {
  const listed = [...API.matchAll(/^\| (\d{3}) +\|([^|]*)\|/gm)].flatMap(([, status, codes = ""]) =>
    codes.split(",").map((code) => `${status} ${code.trim()}`)
  );
  const actual = PROBLEM_CODES.map((code) => `${statusOf(code)} \`${code}\``);
  assert.deepEqual(listed.sort(), actual.sort());
});

Deno.test("docs/http-api.md has every route of a node, and no other", async () => {
  const listed = new Set(API.match(/(?<=`)(GET|PUT|POST|DELETE) \/[^`?]+(?=`)/g));
  await withNode(({ rest }) => {
    const actual = rest.routes.map(({ method, path }) => `${method} ${path}`);
    return Promise.resolve(assert.deepEqual([...listed].sort(), actual.sort()));
  });
});
