import { deepEqual, match } from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";

const ADMIN = fileURLToPath(new URL("../../cli/admin.ts", import.meta.url));

Deno.test("DYNAMO_CA adds to the system's roots, and --ca replaces both", () =>
  withDirectory(async (cwd) => {
    const [ours, other] = [makeCertificate({ name: "ours" }), makeCertificate({ name: "other" })];
    for (const { name, cert } of [ours, other]) Deno.writeTextFileSync(`${cwd}/${name}`, cert);
    const options = { ...makeCertificate({ issuer: ours }), hostname: "127.0.0.1", port: 0 };
    await using server = Deno.serve({ ...options, onListen() {} }, () => new Response("hello"));
    const said = async (env: Record<string, string>, ...flags: string[]) => {
      const url = `https://127.0.0.1:${server.addr.port}`;
      const args = ["run", "-A", "--cached-only", ADMIN, "status", "--url", url, ...flags];
      const { stderr } = await new Deno.Command(Deno.execPath(), { args, env, cwd }).output();
      return new TextDecoder().decode(stderr);
    };
    const [variable, added, flagWins, badFlag, missing] = await Promise.all([
      said({ DYNAMO_CA: "ours" }),
      said({ DYNAMO_CA: "other", NODE_EXTRA_CA_CERTS: "ours" }),
      said({ DYNAMO_CA: "none" }, "--ca", "ours"),
      said({ DYNAMO_CA: "ours" }, "--ca", "other"),
      said({ DYNAMO_CA: "none" }),
    ]);
    match(variable, /^error: \S+ is not a Dynamo node/);
    deepEqual([added, flagWins], [variable, variable]);
    match(badFlag, /has a certificate that is not trusted/);
    match(missing, /^warning: DYNAMO_CA must name a file[^]*not trusted/);
  }));
