/**
 * Tests programs on a machine with a proxy. Each runs in its own process, because Deno reads the
 * proxy variables only once.
 */
import { deepEqual, ok } from "node:assert/strict";
import { fileURLToPath } from "node:url";

const LOCAL = { hostname: "127.0.0.1", port: 0, onListen: () => {} };

/** Runs Deno behind a proxy. Returns the URLs that the proxy was asked for. */
async function proxiedBy(args: string[], more: Record<string, string> = {}): Promise<string[]> {
  const seen: string[] = [];
  await using proxy = Deno.serve(LOCAL, ({ url }) => (seen.push(url), new Response()));
  // Deno's own daily check for a new version would rightly use the proxy, and disturb the test.
  const env: Record<string, string> = {
    NO_PROXY: "",
    no_proxy: "",
    DENO_NO_UPDATE_CHECK: "1",
    ...more,
  };
  for (const name of ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"]) {
    env[name] = env[name.toLowerCase()] = `http://127.0.0.1:${proxy.addr.port}`;
  }
  const { success, stderr } = await new Deno.Command(Deno.execPath(), { args, env }).output();
  ok(success, new TextDecoder().decode(stderr));
  return seen;
}

Deno.test("loopback bypasses the proxy, also for KV Connect, and other hosts do not", async () => {
  const paths: string[] = [];
  await using server = Deno.serve(LOCAL, ({ url }) => {
    paths.push(new URL(url).pathname);
    return new Response("no", { status: 401 });
  });
  const program = `
    import { bypassProxyForLoopback } from "${import.meta.resolve("./loopback_proxy.ts")}";
    bypassProxyForLoopback();
    await fetch("http://127.0.0.1:${server.addr.port}/ip");
    await fetch("http://localhost:${server.addr.port}/name");
    await fetch("http://elsewhere.invalid/");
    await Deno.openKv("http://127.0.0.1:${server.addr.port}/kv").catch(() => {});
    Deno.exit(Deno.env.get("NO_PROXY").startsWith("own.invalid,") ? 0 : 1);`;
  const env = { no_proxy: "own.invalid", DENO_KV_ACCESS_TOKEN: "token" };
  deepEqual(await proxiedBy(["eval", "--unstable-kv", program], env), [
    "http://elsewhere.invalid/",
  ]);
  deepEqual(new Set(paths), new Set(["/ip", "/name", "/kv"]));
});

Deno.test("a command and the launcher bypass the proxy", async () => {
  await using server = Deno.serve(LOCAL, () => new Response());
  const load = fileURLToPath(import.meta.resolve("../../cli/load.ts"));
  const flags = ["--operations", "2", "--keys", "1", "--no-fill"];
  const url = `http://127.0.0.1:${server.addr.port}/{key}`;
  deepEqual(await proxiedBy(["run", "-A", "--cached-only", load, url, ...flags]), []);
  const program = `
    import { launchCluster } from "${import.meta.resolve("../../cluster/launcher/launcher.ts")}";
    const config = { n: 1, r: 1, w: 1 };
    const cluster = await launchCluster({ nodes: 1, port: 0, config, allowFaults: true });
    await cluster.setFaults("n1", null).finally(() => cluster.close());`;
  deepEqual(await proxiedBy(["eval", program]), []);
});
