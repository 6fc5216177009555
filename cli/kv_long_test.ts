/** Tests `kv` as a shell script would use it, on real nodes. Terminals come from `script`. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { quoted } from "../lib/text/command.ts";
import { inDirectory, start } from "../nodes/process/node_under_test.ts";
import { CACHED_ONLY, ownPath } from "../nodes/system/installation.ts";
import { withCluster } from "../tests/support/live_cluster.ts";
import { runProgram } from "../tests/support/programs.ts";
import { call, get, put } from "../tests/support/rest_calls.ts";
import { kvExample } from "./kv_example.ts";

const KV = [Deno.execPath(), "run", "-A", ...CACHED_ONLY, ownPath("cli/kv.ts")].map(quoted).join(
  " ",
);
/** Text that, if printed unescaped, would clear the screen and forge a line. */
const NOISE = "-a'\\\x1b[2J\r\nb";

/** Returns functions that run lines of bash in `cwd`, with `kv` as a command. */
function shellIn(cwd, setUp) {
  Deno.writeTextFileSync(join(cwd, "kv"), `#!/bin/sh\nexec ${KV} "$@"\n`, { mode: 0o755 });
  const env = { PATH: `${cwd}:${Deno.env.get("PATH")}`, NOISE, NO_COLOR: "1" };
  const sh = async (code, line, ...patterns) => {
    const ended = await runProgram("bash", ["-c", `${setUp}\n${line}`], { cwd, env });
    assert.equal(ended.code, code, `${line}\n${ended.out}${ended.err}`);
    for (const pattern of patterns) assert.match(ended.err, pattern);
    return ended;
  };
  const onTerminal = async (code, line, typed = "") =>
    (await sh(code, `echo ${typed} | script -qec ${quoted(line)} /dev/null`)).out
      .replaceAll("\r\n", "\n");
  return { sh, onTerminal, out: async (line) => (await sh(0, line)).out };
}

Deno.test("kv: gets, puts, deletes, lists and loads keys", (t) =>
  withCluster({ nodes: 3, listKeys: true, config: { partitions: 8 } }, async (cluster) => {
    const cwd = cluster.dataDir;
    const { sh, out, onTerminal } = shellIn(cwd, kvExample(cluster.nodes)[0]);
    const { url } = cluster.node("n1");
    const stored = async (key) => {
      const { status, text, headers } = await get(url, key);
      return status === 200 ? [text, headers.get("content-type")] : status;
    };

    await t.step("a put replaces, and a get returns the bytes", async () => {
      await sh(0, "kv put k one && kv put k two --content-type text/csv");
      assert.deepEqual(await stored("k"), ["two", "text/csv"]);
      Deno.writeFileSync(join(cwd, "bytes"), Uint8Array.from({ length: 2 ** 20 }, (_, i) => i));
      await sh(0, "kv put k --file bytes && kv get k | kv put copy && kv get copy | cmp - bytes");
      for (const verb of ["put k", "get", "delete", "load --key id --prefix"]) {
        await sh(2, `echo id | kv ${verb} $'caf\\xe9'`, /not UTF-8/);
      }
      await sh(2, "echo >> bytes; kv put k < bytes", /larger than 1 MiB/);
    });

    await t.step("an absent key exits with 3, and its empty pipe erases nothing", async () => {
      await put(url, "kept", "v");
      assert.equal((await sh(3, "kv get none")).out, "");
      for (const input of ["", "--file -", "--file <(false)"]) {
        await sh(2, `false | kv put kept ${input}`, /is empty, so nothing was stored/);
      }
      await sh(2, "echo new | kv put kept -", /leave the value out/);
      assert.equal(await out("kv put -- dash - && kv get dash"), "-");
      assert.equal((await stored("kept"))[0], "v");
      assert.equal(await out("kv put kept '' && kv get kept"), "");
      assert.equal(await out("touch empty; kv put empty --file empty && kv get empty"), "");
      assert.equal(JSON.parse(await out("kv delete kept --json")).found, true);
      assert.equal(await stored("kept"), 404);
    });

    await t.step("a delete that arrives late leaves a newer value", async () => {
      await put(url, "late", "old", { query: "w=3" });
      const held = [];
      await using proxy = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, (asked) => {
        const { method, headers } = asked;
        if (method === "GET") return fetch(`${url}/kv/late`);
        held.push(headers.get("x-dynamo-context"));
        return new Response(null, { status: 504 });
      });
      await sh(1, `kv delete late --url http://127.0.0.1:${proxy.addr.port}`, /indeterminate/);
      await sh(0, "kv put late new --w 3");
      const [context] = held;
      const headers = context ? { "x-dynamo-context": context } : {};
      await call(`${url}/kv/late?w=3`, { method: "DELETE", headers });
      assert.equal((await stored("late"))[0], "new");
    });

    await t.step("siblings are no value, and the command that is shown resolves them", async () => {
      await put(url, NOISE, NOISE, { query: "w=3", contentType: "text/csv" });
      await sh(0, 'kv put --sibling --content-type text/csv -- "$NOISE" two', /has 2 siblings/);
      const { out: printed, err } = await sh(1, 'kv get -- "$NOISE"', /^ {2}two$/m);
      assert.deepEqual([printed, /[^\n -~]/.test(err)], ["", false]);
      const { siblings } = JSON.parse((await sh(1, 'kv get --json -- "$NOISE"')).out);
      assert.deepEqual(siblings.map(({ value }) => value).sort(), [NOISE, "two"]);
      await sh(0, /kv put .*/.exec(err)[0].replace(/VALUE$/, '"$NOISE"'));
      assert.deepEqual(await stored(NOISE), [NOISE, "text/csv"]);
    });

    await t.step("a terminal gets no control character, and a pipe no false line", async () => {
      const shown = await onTerminal(0, 'kv get -- "$NOISE"; kv keys --prefix=-');
      assert.ok(!(await onTerminal(3, "kv get none")).includes("\x1b"), "no line is cleared");
      assert.equal(shown.trim(), "-a'\\\\u001b[2J\\u000d\nb\n-a'\\\\u001b[2J\\u000d\\u000ab");
      assert.equal((await sh(0, "kv keys --prefix=-", /with escapes/)).out.split("\n").length, 2);
      assert.deepEqual(JSON.parse(await out("kv keys --prefix=- --json")).keys, [NOISE]);
    });

    await t.step("a load names bad rows, sends a key's last row, and can be repeated", async () => {
      const rows = Array.from({ length: 500 }, (_, i) => `${i};é${i}`);
      const lines = [
        "Users",
        "id;name",
        ...rows,
        "007;Bond",
        ";x",
        `${"k".repeat(1_020)};x`,
        "7;last",
      ];
      const text = `\ufeff${lines.join("\r\n")}`;
      Deno.writeFileSync(join(cwd, "users.csv"), Buffer.from(text, "utf16le"));
      for (const input of ["users.csv", "< users.csv"]) {
        const line = `kv load ${input} --key id --prefix user: --json`;
        const { out } = await sh(1, line, /line 504 .* key is empty/, /line 505 .* 1024 bytes/);
        const counts = { ok: 501, failed: 0, indeterminate: 0, unsent: 0, bad: 2, superseded: 1 };
        assert.deepEqual(JSON.parse(out), counts);
      }
      assert.deepEqual(await stored("user:007"), [
        '{"id":"007","name":"Bond"}',
        "application/json",
      ]);
      assert.equal((await stored("user:7"))[0], '{"id":"7","name":"last"}');
      const reads = await Promise.all(rows.map((_, i) => get(url, `user:${i}`, "r=3")));
      assert.deepEqual(reads.filter(({ status }) => status !== 200), []);
    });

    await t.step("a load says if it guesses the encoding, and refuses damage", async () => {
      const load = "kv load --key id --value v";
      await sh(0, `printf 'id,v\\ne,\\xe9' | ${load}`, /line 2 is not UTF-8, .* Windows-1252/);
      await sh(2, `printf 'id,v\\ne,\\xc3\\xa4\\nf,\\xe9' | ${load}`, /line 3 is not UTF-8/);
      const utf16 = "printf 'i\\0d\\0\\n\\0\\xfd\\xff";
      await sh(0, `${utf16}' | kv load --key id`);
      await sh(2, `${utf16}\\n\\0c\\0u' | kv load --key id`, /damaged UTF-16/);
      await sh(1, `printf 'id,v\\n2\\0,\\0b\\0' | ${load}`, /line 2 .* its key has a NUL/);
      assert.deepEqual(await stored("e"), ["é", "text/plain; charset=utf-8"]);
    });

    await t.step("keys with a prefix are deleted only after a yes", async () => {
      await sh(2, "kv delete --prefix '' --yes", /must not be empty/);
      await sh(2, "kv delete --prefix a --prefix user: --yes", /only once/);
      await sh(2, "kv delete k --prefix user: --yes", /either a key or --prefix/);
      await sh(2, "echo y | kv delete --prefix user:", /501 keys begin with/, /--yes/);
      assert.match(await onTerminal(1, "kv delete --prefix user:", "n"), /cancelled/);
      assert.match(await onTerminal(0, "kv delete --prefix user:1", "y"), /Deleted 111 keys/);
      assert.equal(await out("kv keys --prefix user: --count"), "390\n");
    });

    await t.step(
      "with a node down, a failure is no absence, and says if it is definite",
      async () => {
        await cluster.kill("n3");
        assert.equal(await out("kv put k down && kv get k"), "down");
        await sh(1, "kv get none --r 3", /'none' could not be read: Only [12] of the 3/);
        await sh(1, "kv put k no --r 3", /'k' was not stored/);
        assert.equal((await stored("k"))[0], "down");
        await sh(1, "kv put k maybe --w 3", /indeterminate/);
        const load = "printf 'id\\na\\nb' | kv load --key id";
        await sh(1, `${load} --w 3`, /line 2: .*indeterminate/, /line 3: .*indeterminate/);
        await sh(
          1,
          `${load} --url ${cluster.node("n3").url}`,
          /^error: nothing was stored: .* down/,
        );
        await sh(1, "kv keys --count --r 3", /could not all be listed/);
      },
    );
  }));

inDirectory.test("kv: takes the token, and the secret where a node lists no keys", async (cwd) => {
  for (const name of ["token", "secret", "wrong"]) {
    Deno.writeTextFileSync(join(cwd, name), `the-${name}-of-this-test`);
  }
  const node = await start(cwd, [
    "--port",
    "0",
    "--kv-token-file",
    join(cwd, "token"),
    "--secret-file",
    join(cwd, "secret"),
  ]);
  try {
    const { sh, out } = shellIn(cwd, `export DYNAMO_NODES=${node.ready.url}`);
    await sh(1, "kv get k", /--kv-token-file/);
    await sh(0, "kv put k v --kv-token-file token");
    await sh(1, "kv keys --kv-token-file token", /--list-keys, or .* --secret-file/);
    await sh(1, "kv keys --secret-file wrong", /not this cluster's/);
    const line = "DYNAMO_KV_TOKEN_FILE=token DYNAMO_SECRET_FILE=secret kv delete --prefix k --yes";
    assert.match(await out(line), /^Deleted 1 key/);
    await sh(2, "DYNAMO_NODES= kv get k", /--url or DYNAMO_NODES/);
  } finally {
    await node.end("SIGKILL");
  }
});
