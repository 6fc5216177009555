/**
 * Tests `deno task load` as users run it: on a cluster, and on an HTTP store that is not Dynamo.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { readLines } from "../cluster/launcher/text_lines.ts";
import { CERT, KEY } from "../nodes/rpc/testing/certificates.ts";
import { withCluster, withDirectory } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";

const COMMAND = ["run", "-A", "--no-check", new URL("./load.ts", import.meta.url).pathname];
const decoder = new TextDecoder();

const TOKEN = "a-token-for-tests";

function start(...args: string[]) {
  return startWith("", args);
}

function startWith(token: string, args: readonly string[]) {
  return new Deno.Command(Deno.execPath(), {
    env: { DYNAMO_KV_TOKEN: token },
    args: [...COMMAND, ...args],
    stdout: "piped",
    stderr: "piped",
  }).spawn();
}

async function load(...args: string[]) {
  return await ended(start(...args));
}

async function ended(process: Deno.ChildProcess) {
  const { code, stdout, stderr } = await process.output();
  return { code, out: decoder.decode(stdout), err: decoder.decode(stderr) };
}

/**
 * An HTTP store that is not Dynamo: it knows nothing of contexts, and requires the length of each
 * value.
 */
class OtherStore implements AsyncDisposable {
  readonly values = new Map<string, Uint8Array<ArrayBuffer>>();
  gets = 0;
  /** Every n-th get is answered with status 500, where n is this number. */
  failsEvery = Infinity;
  readonly #server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    (request) => this.#answer(request),
  );

  get url(): string {
    return `http://127.0.0.1:${this.#server.addr.port}`;
  }

  async #answer(request: Request): Promise<Response> {
    const { pathname } = new URL(request.url);
    if (pathname === "/sign-in") return new Response("a page");
    if (pathname.startsWith("/moved/")) return Response.redirect(`${this.url}/sign-in?a=b`, 302);
    if (pathname.startsWith("/locked/")) {
      const detail = `refused: ${request.headers.get("authorization")}`;
      return Response.json({ detail }, { status: 401 });
    }
    if (!pathname.startsWith("/bucket/")) return new Response("no such bucket", { status: 404 });
    if (request.method === "PUT") {
      if (!request.headers.has("content-length")) return new Response(null, { status: 411 });
      this.values.set(pathname, await request.bytes());
      return new Response(null, { status: 201 });
    }
    if (++this.gets % this.failsEvery === 0) return new Response("disk", { status: 500 });
    const value = this.values.get(pathname);
    return value === undefined ? new Response(null, { status: 404 }) : new Response(value);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.shutdown();
  }
}

Deno.test("load: a cluster under a YCSB mix, a threshold met and one failed, and the report", async () => {
  await withCluster({ nodes: 3, config: { timeoutMs: 30_000 } }, async ({ nodes }) => {
    await withDirectory(async (directory) => {
      const urls = nodes.map(({ url }) => url);
      const plan = ["--workload", "a", "--rate", "100", "--operations", "200", "--keys", "50"];
      // The timeout is long, so that a busy machine makes operations slow but does not make them
      // fail.
      plan.push("--timeout-ms", "60000");
      const met = ["--threshold", "errors<0.1%", "--threshold", "put.p99<60s"];
      const good = await load(...urls, ...plan, ...met, "--r", "1", "--out", directory);
      assert.equal(good.code, 0, good.err);
      assert.match(good.out, /YCSB A, .*; 100 operations a second/);
      assert.match(good.out, /\n {2}\d+ nodes, N=3, R=1, W=2, no injected latency\n/);
      assert.match(good.out, /✓ errors<0.1% \.+: 0%\n/);
      assert.match(good.out, /✓ put.p99<60s \.+: [\d.]+ ms\n/);
      assert.match(good.out, /get \.+: mean=.* p99\.9=.*\n.* put \.+: mean=/);
      assert.match(good.out, /operations \.+: 200 /);
      const html = await Deno.readTextFile(join(directory, "report.html"));
      assert.match(html, /<svg [^>]*aria-label="Latency over time"/);
      assert.match(html, /<div class="narrow"><svg [^>]*aria-label="Latency over time"/);
      assert.match(html, /<svg [^>]*aria-label="Distribution of the latencies"/);
      const seconds = await Deno.readTextFile(join(directory, "seconds.csv"));
      assert.match(seconds, /^atSeconds,seconds,get ok,get p50Ms,get p99Ms,put ok,/);
      const { all, command } = JSON.parse(await Deno.readTextFile(join(directory, "result.json")));
      assert.deepEqual([all.attempted, all.ok], [200, 200]);
      assert.match(command, /^deno task load http.* --threshold 'errors<0\.1%'/);

      const failed = await load(...urls, ...plan, "--threshold", "p50<1us", "--json");
      assert.equal(failed.code, 1, failed.err);
      const report = JSON.parse(failed.out);
      assert.equal(report.thresholds[0].passed, false);
      assert.ok(report.thresholds[0].measured > 0.001);

      // This load makes concurrent puts without a context, on keys that the loads above have
      // written.
      const puts = ["--workload", "puts", "--no-fill", "--keys", "3", "--operations", "12"];
      const blind = await load(...urls, ...puts, "--w", "3", "--timeout-ms", "60000");
      assert.equal(blind.code, 0, blind.err);
      for (const key of ["key-0", "key-1", "key-2", "key-49"]) {
        const response = await fetch(`${urls[0]}/kv/${key}?r=3`);
        await response.body?.cancel();
        assert.equal(response.headers.get("x-dynamo-siblings"), "1", key);
      }
    });
  });
});

Deno.test("load: any HTTP server that takes PUT and GET, with its errors by kind", async () => {
  await using store = new OtherStore();
  const url = `${store.url}/bucket`;
  const plan = ["--clients", "4", "--operations", "400", "--keys", "20"];
  const good = await load(url, ...plan, "--workload", "F", "--threshold", "errors<1");
  assert.equal(good.code, 0, good.err + good.out);
  assert.match(good.out, /PUT and GET http.*\/bucket\/KEY/);
  assert.match(good.out, /read-modify-write \.+: mean=/);
  assert.deepEqual([...store.values.keys()].length, 20);
  assert.equal(store.values.get("/bucket/key-0")?.length, 100);

  store.failsEvery = 10;
  const pattern = `${store.url}/bucket/{key}?v=1`;
  const bad = await load(pattern, ...plan, "--workload", "C", "--threshold", "errors<0.1%");
  assert.equal(bad.code, 1, bad.err);
  assert.match(bad.out, /✗ errors<0.1% \.+: 10%/);
  assert.match(bad.out, /http-500 \.+: 40 +HTTP 500/);
});

Deno.test("load: Ctrl-C ends it with the figures so far", async () => {
  await using store = new OtherStore();
  const process = start(`${store.url}/bucket`, "--workload", "gets", "--seconds", "3600");
  await until("the load reads", () => store.gets > 100);
  process.kill("SIGINT");
  // This second signal imitates the duplicate that `dynamo` forwards. It is of another kind, as the
  // system would merge two equal signals.
  process.kill("SIGTERM");
  const { code, out, err } = await ended(process);
  assert.equal(code, 0, err);
  assert.match(out, /stopped early/);
  assert.match(out, /get \.+: mean=\d/);
});

Deno.test("load: a node with a token and TLS; the token is in no report and goes to no stranger", async () => {
  await withDirectory(async (directory) => {
    const path = (name: string) => join(directory, name);
    const files = Object.entries({ "kv-token-file": `${TOKEN}\n`, cert: CERT, key: KEY });
    for (const [name, text] of files) await Deno.writeTextFile(path(name), text);
    await using node = new Deno.Command(Deno.execPath(), {
      args: [
        ...["run", "-A", "--no-check", new URL("./node.ts", import.meta.url).pathname],
        ...["--port", "0", "--kv", path("node.sqlite3")],
        ...files.flatMap(([name]) => [`--${name}`, path(name)]),
      ],
      stdout: "piped",
      stderr: "null",
    }).spawn();
    const ready = Promise.withResolvers<string>();
    void readLines(node.stdout, ready.resolve).then(() =>
      ready.reject(new Error("the node ended"))
    );
    const { url } = JSON.parse(await ready.promise);
    const plan = ["--keys", "3", "--operations", "20", "--timeout-ms", "60000", "--json"];
    const trusting = [url, ...plan, "--ca", path("cert"), "--threshold", "errors<1"];
    const fromFile = ["--kv-token-file", path("kv-token-file")];
    await using store = new OtherStore();
    const locked = [`${store.url}/locked`, ...plan, "--no-fill"];
    const cases: [variable: string, args: string[], code: number, shown: RegExp][] = [
      ["", [...trusting, ...fromFile], 0, /"ok":20/],
      [TOKEN, trusting, 0, /"ok":20/],
      ["", trusting, 1, /no key could be written: .*token/i],
      [TOKEN, [url, ...plan], 1, /no server answers: .*certificate/],
      ["", [`${store.url}/bucket`, ...plan, ...fromFile], 0, /"ok":20/],
      ["", [...locked, ...fromFile], 1, /refused: Bearer TOKEN/],
      [TOKEN, locked, 1, /refused: null[^]*is sent only to nodes/],
    ];
    for (const [variable, args, expected, shown] of cases) {
      const { code, out, err } = await ended(startWith(variable, args));
      assert.match(out + err, shown);
      assert.equal(code, expected, err);
      assert.ok(!(out + err).includes(TOKEN));
    }
  });
});

Deno.test("load: what cannot work is refused before anything is sent", async () => {
  await using store = new OtherStore();
  const cases: [args: string[], code: number, message: RegExp][] = [
    [[store.url, "--workload", "E"], 2, /one of A, B, C, D, F, puts, gets: it is 'E'/],
    [[store.url, "--threshold", "p99=50ms"], 2, /must be a figure, a comparison/],
    [[store.url, "--workload", "C", "--threshold", "put.p99<5"], 2, /has only get/],
    [[`${store.url}/bucket`, "--r", "1"], 2, /R and W need a cluster/],
    [["127.0.0.1:9100"], 2, /must begin with http:\/\//],
    [[`${store.url}/nowhere`], 1, /no key could be written: HTTP 404/],
    [[`${store.url}/moved`], 1, /no key could be written: HTTP 302, a redirect to .*sign-in\n/],
    [[`${store.url}/moved`, "--no-fill", "--operations", "5"], 1, /no operation succeeded/],
    [[store.url, "--kv-token-file", TOKEN], 2, /must name a file that can be read: [^:]*$/],
    [[store.url, "--ca", COMMAND.at(-1) as string], 2, /--ca must be a PEM file/],
  ];
  for (const [args, code, message] of cases) {
    const ended = await load(...args);
    assert.match(ended.err, message);
    assert.equal(ended.code, code, args.join(" "));
  }
  assert.equal(store.values.size, 0);
});

Deno.test("load: a curve from a file is in the report, and needs a rate", async () => {
  await using store = new OtherStore();
  await withDirectory(async (directory) => {
    const file = join(directory, "curve.csv");
    await Deno.writeTextFile(file, "time,load\n0,1\n5,8\n10,1\n");
    const plan = [`${store.url}/bucket`, "--curve", file, "--keys", "5", "--operations", "20"];
    const { code, out, err } = await load(...plan, "--rate", "100", "--out", directory);
    assert.equal(code, 0, err);
    assert.match(err, /Read 3 loads from column load/);
    assert.match(
      out,
      /100 operations a second in an open loop, at the peak of a curve of 3 points/,
    );
    const { settings } = JSON.parse(await Deno.readTextFile(join(directory, "result.json")));
    assert.equal(settings.curve, "0:1,5:8,10:1");
    const html = await Deno.readTextFile(join(directory, "report.html"));
    assert.match(html, /<svg [^>]*aria-label="The load curve"/);
    const refused = await load(...plan);
    assert.equal(refused.code, 2);
    assert.match(refused.err, /--curve needs --rate/);
  });
});

Deno.test("load --multiplex sends batches, and refuses a server that takes none", async () => {
  let batches = 0;
  await withCluster({ nodes: 1, config: { n: 1, r: 1, w: 1 } }, async ({ nodes: [node] }) => {
    await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (request) => {
      const [, kind, path] = /^\/(\w+)(.*)/.exec(new URL(request.url).pathname);
      if (request.method === "POST" && kind === "old") return new Response(null, { status: 404 });
      if (request.method === "POST") batches++;
      const { method, headers, body } = request;
      return fetch(node.url + path, { method, headers, body });
    });
    const run = (kind) =>
      load(
        `http://127.0.0.1:${proxy.addr.port}/${kind}`,
        "--multiplex",
        "--keys=20",
        "--operations=50",
      );
    const [served, refused] = await Promise.all([run("new"), run("old")]);
    assert.deepEqual([served.code, refused.code], [0, 2], served.err);
    assert.ok(batches > 1, `${batches} batches`);
    assert.match(refused.err, /--multiplex needs POST \/kv, which .* answers with 404/);
  });
});
