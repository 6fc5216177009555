/** Tests how an operator brings keys back with the `admin` command, on a real cluster. */
import { deepEqual, doesNotMatch, equal, match } from "node:assert/strict";
import { join } from "node:path";
import { ExportReader, ExportText } from "../../cli/admin/backup/file_format.ts";
import { ClusterView } from "../../cluster/client/cluster_view.ts";
import type { RunningCluster } from "../../cluster/launcher/launcher.ts";
import { DynamoClient } from "../../lib/client/client.ts";
import { CounterWriter, SetWriter } from "../../lib/client/writers.ts";
import { withCluster, withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { operatorOf } from "../support/operator.ts";
import { call, contextOf, get, put } from "../support/rest_calls.ts";
import { PROJECT } from "../support/sources.ts";

const QUIET = { antiEntropyIntervalMs: 0, gossipIntervalMs: 100 };
const ALL = { query: "w=3" };
const BYTES = Uint8Array.from({ length: 100_000 }, (_, i) => i);
const ODD_KEY = "\uFEFFä/\0\n";

const remove = (url: string, key: string, query = "w=3&r=3") =>
  call(`${url}/kv/${encodeURIComponent(key)}?${query}`, { method: "DELETE" });

/**
 * Returns the keys and the last line of an export file. Throws for a file that an import would
 * reject.
 */
async function contentsOf(file: string) {
  const reader = new ExportReader(file);
  const lines = (await Array.fromAsync(reader.records((await Deno.open(file)).readable))).flat();
  return { keys: lines.map(({ record }) => record.key).sort(), end: reader.end };
}

/** Runs a line of `sh`, in which `admin` is the command. Returns what it prints. */
async function inShell(cluster: RunningCluster, cwd: string, line: string): Promise<string> {
  const admin = 'admin() { "$DENO" run -A --cached-only "$ADMIN" "$@" --url "$URL"; }';
  const { code, stdout, stderr } = await new Deno.Command("sh", {
    args: ["-c", `${admin}; ${line}`],
    cwd,
    env: {
      DENO: Deno.execPath(),
      ADMIN: join(PROJECT, "cli", "admin.ts"),
      URL: cluster.node("n1").url,
      DYNAMO_SECRET_FILE: cluster.secretFile,
    },
  }).output();
  const printed = new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr);
  equal(code, 0, `${line}: ${printed}`);
  return printed;
}

Deno.test("restore: keys that were deleted or changed by mistake", (t) =>
  withDirectory((directory) =>
    withCluster({ nodes: 3, config: QUIET }, async (cluster) => {
      const { url } = cluster.node("n1");
      const { run, json } = operatorOf(cluster);
      const file = join(directory, "backup.jsonl");
      const restore = ["import", "--in", file];
      const counts = async (...flags: string[]) => {
        const { keys, added, unchanged, superseded } = await json(0, ...restore, ...flags);
        return [keys, added, unchanged, superseded];
      };
      const client = new DynamoClient({ nodes: [url] });
      for (const key of ["user/1", "user/2", "same", "gone"]) await put(url, key, key, ALL);
      await put(url, "cart", "milk", { ...ALL, contentType: "text/plain" });
      await put(url, "cart", "[1]", { ...ALL, contentType: "application/json" });
      await put(url, ODD_KEY, BYTES, { ...ALL, contentType: "image/png" });
      await new SetWriter(client, "set").add("x", { w: 3 });
      await new CounterWriter(client, "counter").add(5, { w: 3 });
      await remove(url, "gone");
      await json(0, "export", "--out", file, "--complete");
      const cart = async () =>
        JSON.parse((await get(url, "cart")).text).siblings
          .map(({ value, contentType }: Record<string, string>) => `${value} ${contentType}`);
      const cartBefore = await cart();
      for (const key of ["user/1", "user/2", "set", "counter", ODD_KEY]) await remove(url, key);
      await put(url, "cart", "wrong", { ...ALL, context: contextOf(await get(url, "cart")) });
      await put(url, "gone", "again", { ...ALL, context: contextOf(await get(url, "gone")) });

      await t.step("a plain import says that they are not back, and names the way on", async () => {
        const { code, out, err } = await run(...restore);
        deepEqual([code, err], [0, ""]);
        match(out, /^Imported 1 of 8 keys\.\n0 added, 1 unchanged, 7 superseded\.\n/);
        match(out, /newer value for 1 key .*\nNot restored: 6 keys /s);
        match(
          out.replaceAll("\n  ", " "),
          /save them with `.* export .* add --overwrite\. That brings deleted keys back/,
        );
      });

      await t.step("a dry run writes nothing", async () => {
        deepEqual(await counts("--overwrite", "--dry-run"), [8, 6, 1, 1]);
        equal((await get(url, "user/1", "r=3")).status, 404);
      });

      await t.step(
        "a choice takes its keys alone, and one that matches nothing says so",
        async () => {
          const none = await run(...restore, "--key", "user", "--prefix", "x");
          equal(none.code, 2);
          match(none.err, /matches --key 'user' or --prefix 'x'. Nothing was written/);
          equal((await run(...restore, "--overwrite", "--prefix", "")).code, 2);
          const choice = ["--prefix", "user/", "--key", "user/1", "--key", "same", "--key", "typo"];
          const { out, err } = await run(...restore, "--overwrite", ...choice);
          match(out, /^Imported 3 keys\.\n2 added \(2 over other versions\), 1 unchanged/);
          match(err, /^warning: no key in .* matches --key 'typo'\n$/);
          deepEqual(
            [(await get(url, "user/2")).text, (await get(url, "cart")).text],
            ["user/2", "wrong"],
          );
        },
      );

      await t.step(
        "an overwrite brings all values back, and a second one changes nothing",
        async () => {
          deepEqual(await counts("--overwrite"), [8, 4, 3, 1]);
          const image = await get(url, ODD_KEY);
          deepEqual([image.bytes, image.headers.get("content-type")], [BYTES, "image/png"]);
          deepEqual([await cart(), (await get(url, "gone")).text], [cartBefore, "again"]);
          deepEqual(await new SetWriter(client, "set").read(), { outcome: "ok", value: ["x"] });
          deepEqual(await new CounterWriter(client, "counter").read(), { outcome: "ok", value: 5 });
          deepEqual(await counts("--overwrite"), [8, 0, 7, 1]);
          equal(contextOf(await get(url, ODD_KEY)), contextOf(image));
        },
      );

      await t.step("an old file is warned of", async () => {
        const aged = async (hours: number) => {
          const reader = new ExportReader(file);
          await Array.fromAsync(reader.records((await Deno.open(file)).readable));
          const startedAt = new Date(Date.now() - hours * 3_600_000).toISOString();
          const text = new ExportText();
          const old = join(directory, "old.jsonl");
          await Deno.writeTextFile(old, text.head({ ...reader.head!, startedAt }) + text.end());
          return (await run("import", "--in", old)).err;
        };
        match(await aged(25), /^warning: the file's data is 25 h .* can come back/);
        equal(await aged(23), "");
      });

      await t.step("no message gets into the data, wherever that goes", async () => {
        await cluster.kill("n3");
        const lines = {
          "admin export --out /dev/stdout | cat >out": /^warning: n3 .*Exported 8 keys/s,
          "admin export --out - --json >out 2>&1": /^$/,
          "admin export --out /dev/fd/1 2>&1 | cat >out": /^$/,
          "admin export --out /dev/stderr 2>out": /^Exported 8 keys/,
        };
        for (const [line, printed] of Object.entries(lines)) {
          match(await inShell(cluster, directory, line), printed, line);
          const out = join(directory, "out");
          deepEqual((await contentsOf(out)).end?.unreachable, ["n3"], line);
          doesNotMatch(await Deno.readTextFile(out), /^(?!\{"(format|key|end)":)./m, line);
        }
      });
    })
  ));

Deno.test("restore: a cluster of which a part is gone", (t) =>
  withDirectory((directory) =>
    withCluster({
      nodes: 2,
      seed: "restore",
      allowFaults: true,
      config: { ...QUIET, n: 1, r: 1, w: 1 },
    }, async (cluster) => {
      const { url } = cluster.node("n1");
      const { run, json } = operatorOf(cluster);
      const whole = join(directory, "whole.jsonl");
      const rest = join(directory, "rest.jsonl");
      const owned: Record<string, string[]> = { n1: [], n2: [] };
      for (let i = 0; i < 20; i++) {
        // The put goes to the owner, because any other node might stand in for it and acknowledge a
        // key that it does not keep.
        const [owner] = await new ClusterView(cluster).primaries(`k${i}`) as [string];
        deepEqual((await put(cluster.node(owner).url, `k${i}`, "v")).json.acks, [owner]);
        owned[owner]?.push(`k${i}`);
      }
      await json(0, "export", "--out", whole);
      await cluster.kill("n2");

      await t.step("a partial export has the rest, and its import says what it lacks", async () => {
        const { missingRanges } = await json(
          0,
          "export",
          "--out",
          rest,
          "--partial",
          "--timeout",
          "2000",
        );
        const again = await run("export", "--out", rest, "--partial", "--timeout", "500");
        match(`${again.code} ${again.err}`, /^2 .* exists, and an export replaces no file/);
        const { keys, end } = await contentsOf(rest);
        deepEqual([keys, end?.missingRanges], [owned["n1"]?.sort(), missingRanges]);
        const { ranges } = JSON.parse((await call(`${url}/ring`)).text);
        deepEqual(
          end?.missingRanges?.map(({ start }) => start),
          ranges.flatMap(({ start, primaries }: { start: string; primaries: string[] }) =>
            primaries[0] === "n2" ? start : []
          ),
        );
        const { code, err } = await run("import", "--in", rest);
        equal(code, 0, err);
        match(
          err,
          /is partial: keys may be missing in \d+ ranges .*\n.*missing: the range .* of n2\n/,
        );
        match(err, /n2 was not read .* a version that only it has is not counted\n/);
      });

      await t.step("a delete that waits in a hint is counted and overwritten", async () => {
        const [key] = owned["n2"] as [string];
        await cluster.restart("n2");
        const context = contextOf(await get(cluster.node("n2").url, key));
        await cluster.setFaults("n1", { partition: { nodes: ["n2"] } });
        const status = async () => JSON.parse((await call(`${url}/status`)).text);
        await until("n2 counts as down", async () => !(await status()).peers.n2.up);
        const headers = { "x-dynamo-context": context };
        equal((await call(`${url}/kv/${key}`, { method: "DELETE", headers })).json.hints.length, 1);
        equal((await json(0, "import", "--in", whole, "--key", key)).superseded, 1);
        equal((await json(0, "import", "--in", whole, "--overwrite")).overwritten, 1);
        await cluster.setFaults("n1", null);
        await until(
          "the hint is delivered",
          async () => (await status()).keys === owned["n1"]?.length,
        );
        equal((await get(cluster.node("n2").url, key)).text, "v");
      });
    })
  ));
