/**
 * Tests that real proxies, with the settings in docs/operations.md, never send a write twice. This
 * needs `nginx`, `haproxy` and `caddy` on the PATH.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { VALUE_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import { broken } from "../deploy/deploy_files.ts";
import { statusOf, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { pageOf } from "../support/markdown.ts";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";

interface Proxy {
  /** Builds a complete configuration file around the code block from the manual. */
  readonly file: (block: string) => string;
  readonly args: readonly string[];
  /** A text replacement in the manual's block that makes the proxy repeat writes. */
  readonly mistake: readonly [right: string, wrong: string];
}

const HOST = "127.0.0.1";
const NGINX_PATHS = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
  .map((name) => `${name}_temp_path ${name};`).join(" ");

const PROXIES: Readonly<Record<string, Proxy>> = {
  nginx: {
    file: (block) =>
      "user root; daemon off; master_process off; pid pid; events {}\n" +
      `http { access_log off; ${NGINX_PATHS}\n${block.replace("listen ", `listen ${HOST}:`)}}`,
    args: ["-p", ".", "-e", "stderr", "-c", "config"],
    mistake: ["proxy_next_upstream off;", ""],
  },
  haproxy: {
    file: (block) => `global\n  maxconn 100\n${block.replace("bind :", `bind ${HOST}:`)}`,
    args: ["-f", "config"],
    mistake: ["retry-on conn-failure", "retry-on all-retryable-errors"],
  },
  caddy: {
    file: (block) => `{\nadmin off\ndefault_bind ${HOST}\n}\n${block}`,
    args: ["run", "--adapter", "caddyfile", "--config", "config"],
    mistake: ["lb_retries 2", "lb_retries 2\nlb_retry_match {\nmethod PUT DELETE\n}"],
  },
};

/**
 * A fake node that dies before answering each request for which `diesOf` is true. Only its own
 * connections break, because a proxy whose health checks fail for all nodes would have nowhere to
 * repeat a write.
 */
class DyingNode implements AsyncDisposable {
  private readonly listener = Deno.listen({ hostname: HOST, port: 0 });
  readonly address = `${HOST}:${this.listener.addr.port}`;
  private readonly connections = new Set<Deno.Conn>();
  private readonly server = Deno.serve(
    { hostname: HOST, port: 0, onListen: () => {} },
    async (request) => {
      await request.arrayBuffer();
      if (this.diesOf(request)) this.breakConnections();
      return new Response("ok");
    },
  );
  private readonly accepting = this.accept();

  constructor(private readonly diesOf: (request: Request) => boolean) {}

  private async accept(): Promise<void> {
    for await (const outer of this.listener) void this.relay(outer).catch(() => {});
  }

  private async relay(outer: Deno.Conn): Promise<void> {
    this.connections.add(outer);
    const inner = await Deno.connect(this.server.addr);
    await Promise.all([
      outer.readable.pipeTo(inner.writable),
      inner.readable.pipeTo(outer.writable),
    ]);
  }

  private breakConnections(): void {
    for (const connection of this.connections) connection[Symbol.dispose]();
    this.connections.clear();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.listener.close();
    await this.accepting;
    this.breakConnections();
    await this.server.shutdown();
  }
}

/**
 * Returns how many times one write reaches the nodes through the proxy. With `isWarm`, the proxy
 * already has open connections to them.
 */
async function arrivalsOf(
  name: string,
  block: string,
  write: RequestInit,
  isWarm: boolean,
): Promise<number> {
  let arrivals = 0;
  const isFirstFatal = ({ url }: Request) => url.endsWith("/fatal") && ++arrivals === 1;
  await using cluster = new AsyncDisposableStack();
  const nodes = [0, 1, 2].map(() => cluster.use(new DyingNode(isFirstFatal)));
  await withDirectory(async (cwd) => {
    const { file, args } = PROXIES[name] ?? assert.fail(name);
    const [port] = freePorts(HOST, 1);
    const local = block.replace("8080", `${port}`)
      .replaceAll(/10\.0\.0\.(\d):9101/g, (_, digit) => nodes[digit - 1].address);
    await Deno.writeTextFile(join(cwd, "config"), file(local));
    const env = { XDG_CONFIG_HOME: cwd, XDG_DATA_HOME: cwd };
    const proxy = runTask(name, { args: [...args], cwd, env });
    await using running = new AsyncDisposableStack();
    running.defer(proxy.end);
    const url = `http://${HOST}:${port}`;
    await until(`${name} serves`, async () => await statusOf(`${url}/ready`).catch(() => 0) === 200)
      .catch((error) => assert.fail(`${error.message}\n${proxy.stderr()}`));
    const send = async (key: string, init: RequestInit) => {
      // Each request gets a new client, because `fetch` itself would retry on a reused connection.
      using client = Deno.createHttpClient({});
      const answer = await fetch(`${url}/kv/${key}`, { ...init, client });
      await answer.body?.cancel();
      return answer.status;
    };
    const largest = { method: "PUT", body: new Uint8Array(VALUE_BYTES_MAX) };
    for (let i = 0; isWarm && i < 9; i++) assert.equal(await send("large", largest), 200);
    // Errors are ignored, because the proxy may break the client's connection too.
    await send("fatal", write).catch(() => {});
  });
  return arrivals;
}

const PUT = { method: "PUT", body: "value" };

for (const [name, { mistake }] of Object.entries(PROXIES)) {
  Deno.test(`${name} sends a write once with the manual's settings, and twice with a mistake`, async () => {
    const manual = pageOf("", await Deno.readTextFile(join(PROJECT, "docs/operations.md")));
    const block = manual.blocks.find(({ language }) => language === name)?.code ??
      assert.fail(name);
    for (const write of [PUT, { method: "PUT" }, { method: "DELETE" }]) {
      for (const isWarm of [false, true]) {
        assert.equal(
          await arrivalsOf(name, block, write, isWarm),
          1,
          JSON.stringify({ write, isWarm }),
        );
      }
    }
    assert.equal(await arrivalsOf(name, broken(block, ...mistake), { method: "DELETE" }, false), 2);
  });
}
