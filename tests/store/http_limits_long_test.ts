/**
 * Tests that the size limits in docs/http-api.md hold over HTTP/1.1 and HTTP/2, with and without
 * TLS. This needs curl.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { inDirectory, start } from "../../nodes/process/node_under_test.ts";
import { CERT, KEY } from "../../nodes/rpc/testing/certificates.ts";
import { runProgram } from "../support/programs.ts";

const PAGE = Deno.readTextFileSync(new URL("../../docs/http-api.md", import.meta.url));
/** The bytes to leave for the URL and the other headers. */
const OTHER_BYTES = 1_024;

/**
 * Parses a row of the manual's table of limits. Returns the limit's first number, and the first
 * word of what happens beyond it.
 */
function row(what: string): { limit: number; beyond: string } {
  const found = new RegExp(`^\\| ${what} +\\| ([\\d,]+) ?(KiB|MiB)?[^|]*\\| (\\w+)`, "m").exec(
    PAGE,
  );
  assert.ok(found, `the table has no row '${what}'`);
  const [, digits, unit, beyond] = found;
  return {
    limit: +digits.replaceAll(",", "") * ({ KiB: 2 ** 10, MiB: 2 ** 20 }[unit] ?? 1),
    beyond,
  };
}

async function checkSizes(cwd: string, url: string, version: "1.1" | "2"): Promise<void> {
  const put = async (key: string, bytes: number, ...more: string[]) => {
    await Deno.writeFile(`${cwd}/value`, new Uint8Array(bytes));
    const { out, err } = await runProgram("curl", [
      version === "2" ? "--http2-prior-knowledge" : "--http1.1",
      ...["--noproxy", "*", "--cacert", "cert", "-T", "value", "-H", "Expect:", ...more],
      ...["-sS", "-w", "\t%{http_code}\t%{http_version}", `${url}/kv/${key}?timeoutMs=60000`],
    ], { cwd });
    const [body, status, spoken] = out.split("\t");
    assert.equal(spoken, version, err);
    return { body, status };
  };
  const withHeader = (name: string, length: number) =>
    put("k", 1, "-H", `${name}: ${"A".repeat(length)}`);
  const [key, value, context, headers] = [
    "key",
    "value",
    "context",
    `URL and headers, HTTP/${version}`,
  ].map(row);
  assert.equal((await put("%20".repeat(key.limit), value.limit)).status, "200");
  // Requests with an oversized key or header have no body, because curl may drop a response that
  // arrives while it is still sending.
  assert.equal((await put("%20".repeat(key.limit + 1), 0)).status, key.beyond);
  assert.equal((await put("k", value.limit + 1)).status, value.beyond);
  assert.equal((await withHeader("X-Filler", headers.limit - OTHER_BYTES)).status, "200");
  const refused = await put("k", 0, "-H", `X-Dynamo-Context: ${"A".repeat(headers.limit)}`);
  assert.deepEqual(refused, { body: "", status: headers.beyond });
  if (version === "2") return;
  assert.match((await withHeader("X-Dynamo-Context", context.limit)).body, /another cluster/);
  assert.match((await withHeader("X-Dynamo-Context", context.limit + 1)).body, /must have at most/);
}

for (const scheme of ["http", "https"]) {
  inDirectory.test(`docs: the limits of http-api.md hold over ${scheme}`, async (cwd) => {
    await Deno.writeTextFile(`${cwd}/cert`, CERT);
    await Deno.writeTextFile(`${cwd}/key`, KEY, { mode: 0o600 });
    const tls = ["--cert", `${cwd}/cert`, "--key", `${cwd}/key`, "--ca", `${cwd}/cert`];
    const node = await start(cwd, ["--port", "0", ...scheme === "https" ? tls : []]);
    const session = connect(node.ready.url, { ca: CERT });
    try {
      const [{ maxConcurrentStreams }] = await once(session, "remoteSettings");
      assert.equal(maxConcurrentStreams, row("requests at once on an HTTP/2 connection").limit);
      await checkSizes(cwd, node.ready.url, "1.1");
      await checkSizes(cwd, node.ready.url, "2");
    } finally {
      session.destroy();
      await node.end("SIGKILL");
    }
  });
}
