/** Tests `start --attach` on nodes that were started by hand with TLS, a secret and a token. */
import assert from "node:assert/strict";
import { ClusterClient } from "../../cluster/client/cluster_client.ts";
import type { ClusterDetail } from "../../contract/api.ts";
import { directFetch } from "../../nodes/client/direct_fetch.ts";
import { start, type Started } from "../../nodes/process/node_under_test.ts";
import { CERT, KEY } from "../../nodes/rpc/testing/certificates.ts";
import { checkPage, hydrated, inBrowser, openTab, put } from "./dashboard_session.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { runOwn } from "../support/programs.ts";
import { until } from "../support/until.ts";
import { browserTest } from "../support/browser.ts";

const SECRET = "the-secret-of-the-test";
const TOKEN = "the-token-of-the-test";
const FILES = { secret: SECRET, token: TOKEN, cert: CERT, key: KEY, wrong: "something-else" };
const send = directFetch(CERT);

async function refusal(args: readonly string[]): Promise<string> {
  // The timeout is needed because a dashboard that wrongly attaches would run for ever.
  const signal = AbortSignal.timeout(60_000);
  const { code, err } = await runOwn("main.ts", ["--port", "0", ...args], { signal });
  return `${code} ${err}`;
}

browserTest(
  "the dashboard attaches to a cluster that it did not start",
  (t) =>
    withDirectory(async (root) => {
      await using stack = new AsyncDisposableStack();
      const startNode = async (id: string, more: readonly string[]): Promise<Started> => {
        const own = `${root}/${id}`;
        await Deno.mkdir(own);
        for (const [name, text] of Object.entries(FILES)) {
          await Deno.writeTextFile(`${own}/${name}`, text);
        }
        const node = await start(own, [
          ...["--id", id, "--port", "0", "--cert", `${own}/cert`, "--key", `${own}/key`],
          ...["--ca", `${own}/cert`, "--secret-file", `${own}/secret`],
          ...["--kv-token-file", `${own}/token`, ...more],
        ]);
        let ending: Promise<number> | undefined;
        const end = () => ending ??= node.end("SIGKILL");
        stack.defer(async () => void await end());
        return { ...node, end };
      };
      const a = await startNode("a", ["--cluster", "shop", "--n", "2", "--partitions", "8"]);
      const { url } = a.ready;
      const b = await startNode("b", ["--join", url]);
      const file = (name: keyof typeof FILES) => `${root}/a/${name}`;
      const ca = ["--ca", file("cert")];
      const secret = ["--secret-file", file("secret")];

      await t.step("each failure names its cause", async () => {
        const seen: (string | null)[] = [];
        await using other = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (req) => {
          seen.push(req.headers.get("authorization"));
          return new Response("hello");
        });
        using closing = Deno.listen({ hostname: "127.0.0.1", port: 0 });
        closing.accept().then((connection) => connection.close(), () => {});
        const [several, wrongSecret, wrongToken, silent] = await Promise.all([
          refusal(["--attach", `${url},http://127.0.0.1:${other.addr.port}`, ...secret]),
          refusal(["--attach", url, ...ca, "--secret-file", file("wrong")]),
          refusal(["--attach", url, ...ca, ...secret, "--kv-token-file", file("wrong")]),
          refusal(["--attach", `http://127.0.0.1:${closing.addr.port}`, ...secret]),
        ]);
        assert.match(several, /^2 .*a certificate that is not trusted.*; .* is not a Dynamo node/);
        assert.deepEqual(seen, [null]);
        assert.match(wrongSecret, /^2 .*refuses the secret/);
        assert.match(wrongToken, /^2 .*refuses the token/);
        assert.match(silent, /^1 .*is unreachable/);
      });

      const args = ["--attach", url, ...ca, ...secret, "--kv-token-file", file("token")];
      await inBrowser(args, async ({ dashboard, open }) => {
        const api = `${dashboard.url}/api/clusters`;
        const ask = async (method: string, path: string, json?: unknown) => {
          const body = json === undefined ? null : JSON.stringify(json);
          const headers = { "content-type": "application/json" };
          const response = await fetch(api + path, { method, headers, body });
          const text = await response.text();
          assert.ok(!text.includes(SECRET) && !text.includes(TOKEN), text);
          return { status: response.status, text };
        };
        const page = await open("/clusters/shop#load", { bypassCSP: true });
        await hydrated(page);
        const untilRunning = (count: number) =>
          page.waitForFunction(
            (count) => document.querySelectorAll(".stage-node.is-running").length === count,
            count,
          );

        await t.step("it shows the cluster, its keys and its events", async () => {
          await untilRunning(2);
          const { clusters } = JSON.parse((await ask("GET", "")).text);
          assert.deepEqual(clusters.map(({ id }: ClusterDetail) => id), ["shop"]);
          await put(page, "basket", "milk");
          await page.waitForSelector(".cockpit-live :text('basket')");
          assert.deepEqual(await page.locator(".cockpit-tabs").getByRole("tab").allInnerTexts(), [
            "Keys",
            "Gossip",
            "Membership",
          ]);
          assert.equal(await page.locator("text=/^(Restart all|Add a node|Delete …)$/").count(), 0);
          assert.ok(!(await page.content()).includes(SECRET));
          assert.equal((await ask("GET", "/shop/transfers")).status, 200);
          await checkPage(page, "attached");
        });

        await t.step("it does not lend its secret to a listing", async () => {
          assert.equal((await ask("GET", "/shop/kv")).status, 403);
          await page.click(".key-list [type=submit]");
          assert.match(await page.innerText(".key-list .problem"), /--list-keys/);
        });

        await t.step("it refuses what would hurt the cluster", async () => {
          const acts = [
            ["POST", "stop"],
            ["POST", "nodes/a/wipe"],
            ["POST", "nodes", {}],
            ["DELETE", "nodes/b"],
            ["POST", "accept-loss"],
            ["POST", "faults", { kind: "cut", node: "a" }],
            ["PUT", "autoscale", { nodesMin: 3, nodesMax: 5 }],
            ["POST", "load", { workload: "puts" }],
          ] as const;
          for (const [method, path, json] of acts) {
            const { status, text } = await ask(method, `/shop/${path}`, json);
            assert.match(`${status} ${text}`, /^409 .*'shop' is attached/, path);
          }
        });

        await t.step("members come, fail and go", async () => {
          await startNode("c", ["--join", url]);
          await untilRunning(3);
          await b.end("SIGKILL");
          await page.waitForSelector(".disc[aria-label*=', no reply']");
          await openTab(page, "membership");
          const client = new ClusterClient({ secret: SECRET, fetch: send });
          // The dashboard may notice that b is down before a does, and a would then refuse the
          // removal.
          await until("a believes that b is down", async () => {
            const { peers } = await client.ask(url, "GET /status");
            return peers.b?.up === false;
          });
          await client.planAndCommit(url, "remove", { node: "b" });
          await page.waitForSelector("table.nodes tr.is-unreachable", { state: "detached" });
          const { nodes }: ClusterDetail = JSON.parse((await ask("GET", "/shop")).text);
          assert.deepEqual(nodes.map(({ id }) => id), ["a", "c"]);
        });

        assert.equal((await ask("DELETE", "/shop")).status, 204);
        await page.waitForSelector(".trouble:has-text('Its nodes were left running')");
      });
      const stored = await send(`${url}/kv/basket`, {
        headers: { authorization: `Bearer ${TOKEN}` },
      });
      assert.equal(await stored.text(), "milk");
    }),
);
