/** Tests how a node's process handles the environment variables and the URL that it is given. */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { nodeProgram } from "../../cluster/launcher/node_program.ts";
import { readFlags } from "../config/flags.ts";
import { fakeNameServer } from "../rpc/testing/slow_surroundings.ts";
import type { NodeLog } from "../system/log.ts";
import { refusal } from "./node_under_test.ts";
import { untilHostResolves } from "./own_url.ts";
import { until, withSite } from "./site_under_test.ts";

Deno.test("a node is refused at another member's URL, stores nothing of it, and may swap", () =>
  withSite(async (site) => {
    await site.found(3, 3);
    await site.stop("c");
    const starts = [
      site.args("c", ["--url", site.url(0)]),
      site.args("d", [...site.at("n4", 3), "--join", site.url(1), "--url", site.url(0)]),
    ];
    for (const args of starts) {
      const { code, stderr } = await refusal(site.directory, args);
      equal(code, 2);
      match(stderr, /'n1' of its cluster answers there\. --url must be this node's own address/);
    }
    await site.start("c");
    const urlsAt = async (place: number): Promise<string[]> =>
      (await site.status(place)).members.map(({ url }: { url: string }) => url).toSorted();
    const all = [0, 1, 2].map(site.url).toSorted();
    deepEqual([await urlsAt(1), await urlsAt(2)], [all, all]);

    await Promise.all([site.stop("b"), site.stop("c")]);
    await site.start("c", ...site.at("n3", 1), "--url", site.url(1));
    await site.start("b", ...site.at("n2", 2), "--url", site.url(2));
    await until("all take writes", async () => `${await site.each(0, "PUT", "?pw=3")}` === "200");
    match(await site.stop("c"), /where the cluster also knows 'n2', which does not answer/);
  }));

Deno.test("a node that joins waits for the name in --host, and a lone one does not", async () => {
  using names = fakeNameServer();
  const lines: string[] = [];
  const log = { warn: (line: string) => void lines.push(line) } as NodeLog;
  await untilHostResolves(readFlags(["--host", "new.test"]), log);
  deepEqual(names.asked, []);
  const waiting = untilHostResolves(readFlags(["--host", "new.test", "--join", "http://a"]), log);
  await names.answer("ENOTFOUND");
  await names.answer(["127.0.0.1"]);
  await waiting;
  deepEqual(lines, ["waiting for the name new.test to resolve, to listen on its address"]);
});

Deno.test("a node tells of its variables in the log, in /status, and when its start fails", () =>
  withSite(async (site) => {
    const secret = "a-secret-that-was-wrapped\nat-its-end";
    const program = await nodeProgram();
    const nodeWith = (variables: Record<string, string>) =>
      new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", program, "--kv", site.kv("a"), ...site.at("n1", 0)],
        env: { DYNAMO_SECRET: secret, ...variables },
        stdout: "null",
        stderr: "piped",
      }).spawn();
    const failing = nodeWith({ DYNAMO_CERT: "cert.pem", DYNAMO_KEY_FILE: "key.pem" });
    match(await new Response(failing.stderr).text(), /together.*did you mean DYNAMO_KEY\?/);
    equal((await failing.status).code, 2);

    await using node = nodeWith({ DYNAMO_TOKEN_FILE: "token" });
    const logged = new Response(node.stderr).text();
    await until("it serves", async () => (await site.status(0)).ready);
    ok((await site.status(0)).warningCodes.includes("unknown-variable"));
    node.kill();
    const log = await logged;
    match(log, /variables taken: DYNAMO_SECRET\n/);
    match(log, /WRN.*DYNAMO_TOKEN_FILE is unknown.*did you mean DYNAMO_KV_TOKEN_FILE\?/);
    match(log, /WRN.*the secret: its two lines are read as two secrets/);
    ok(secret.split("\n").every((line) => !log.includes(line)));
  }));
