/** The reference pages list what the code has. */
import assert from "node:assert/strict";
import { STEPS } from "../../lib/health/steps.ts";
import { WARNING_CODES } from "../../lib/health/warnings.ts";
import { PROBLEM_CODES, statusOf } from "../../nodes/http/problems.ts";
import { withNode } from "../../nodes/rest/rest_under_test.ts";
import { LOG_EVENTS } from "../../nodes/system/log.ts";
import { CONFIGURATION_PAGE, withCurrentTables } from "../../tools/configuration_tables.ts";

const docsPage = (name: string) =>
  Deno.readTextFile(new URL(`../../docs/${name}`, import.meta.url));
const quotedIn = (text = "") => text.match(/(?<=`)[\w/-]+(?=`)/g)?.toSorted();
const API = await docsPage("http-api.md");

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

Deno.test("docs/monitoring.md has every event of the log, and no other", async () => {
  const [, table = ""] = /^\| `event` .*\n((?:\|.*\n)+)/m.exec(await docsPage("monitoring.md")) ??
    [];
  const firstColumn = table.match(/^\|[^|]*/gm)?.join();
  assert.deepEqual(quotedIn(firstColumn), LOG_EVENTS.toSorted());
});

Deno.test("docs/recovery.md has every code of a finding, and says which nodes raise too", async () => {
  const tables = [...(await docsPage("recovery.md")).matchAll(/^\| code .*\n([^]*?)\n\n/gm)];
  const codes = tables.map(([, table]) => table.match(/^\|[^|]*/gm)?.join()).join();
  assert.deepEqual(quotedIn(codes), Object.keys(STEPS).toSorted());
  const raised = quotedIn(`${codes.replaceAll(/`[\w-]+` †/g, "")} \`peer-unreachable\``);
  assert.deepEqual(raised, WARNING_CODES.toSorted());
});

Deno.test("docs/security.md has every path that the secret opens, and no other", async () => {
  const row = /^\| the secret .*/m.exec(await docsPage("security.md"))?.[0];
  await withNode(({ rest }) => {
    const tops = rest.routes.filter(({ access }) => access !== "open")
      .map(({ path }) => `/${path.split("/")[1]}`).filter((top) => top !== "/kv");
    return Promise.resolve(assert.deepEqual(quotedIn(row), [...new Set(tops)].toSorted()));
  });
});

Deno.test("docs/http-api.md has every route of a node, and no other", async () => {
  const listed = new Set(API.match(/(?<=`)(GET|PUT|POST|DELETE) \/[^`?]+(?=`)/g));
  await withNode(({ rest }) => {
    const actual = rest.routes.map(({ method, path }) => `${method} ${path}`);
    return Promise.resolve(assert.deepEqual([...listed].sort(), actual.sort()));
  });
});
