/**
 * Tests how each kind of connection that a command opens treats a CA from the system's certificate
 * store.
 */
import { deepEqual } from "node:assert/strict";
import { delimiter, join } from "node:path";
import { makeCertificate } from "../../nodes/rpc/testing/make_certificate.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { runTask } from "../support/new_machine.ts";
import { PROJECT } from "../support/sources.ts";

const company = makeCertificate({ name: "company" });
const DAMAGED = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
const FILES = {
  "company": DAMAGED + company.cert,
  "folder/0123abcd.0": company.cert,
  "other": makeCertificate({ name: "other" }).cert,
};
const ADMIN = "admin status --url";
const LOAD = "load --keys 1 --operations 1";
const JOIN = "node --port 0 --join";
const STORE = "node --port 0 --kv";
const IN_FILE = { SSL_CERT_FILE: "company" };
const IN_FOLDER = { SSL_CERT_DIR: `missing${delimiter}folder` };
const BROKEN_STORE = { SSL_CERT_FILE: "missing", DENO_CERT: "folder/0123abcd.0" };

/**
 * Runs the command `line` with the URL of a TLS server whose certificate is from the company's CA.
 * Returns true if a request reaches that server.
 */
async function reaches(cwd: string, line: string, variables: Record<string, string>) {
  Deno.mkdirSync(join(cwd, "folder"));
  for (const [name, text] of Object.entries(FILES)) Deno.writeTextFileSync(join(cwd, name), text);
  const { promise: asked, resolve } = Promise.withResolvers<boolean>();
  const certificate = "SELF_SIGNED" in variables ? company : makeCertificate({ issuer: company });
  const options = { ...certificate, hostname: "127.0.0.1", port: 0 };
  await using server = Deno.serve({ ...options, onListen() {} }, () => {
    resolve(true);
    return new Response("hello");
  });
  const [name, ...flags] = `${line} https://127.0.0.1:${server.addr.port}`.split(" ");
  const args = ["run", "-A", "--cached-only", join(PROJECT, "cli", `${name}.ts`), ...flags];
  const credentials = { DYNAMO_SECRET: "a-secret-of-tests", DENO_KV_ACCESS_TOKEN: "token" };
  const env = { ...credentials, DENO_NO_UPDATE_CHECK: "1", ...variables };
  const task = runTask(Deno.execPath(), { args, cwd, env });
  return await Promise.race([asked, task.ended.then(() => false)]).finally(() => task.end());
}

for (
  const [line, variables, isTrusted] of [
    [ADMIN, IN_FILE, true],
    [ADMIN, { ...IN_FOLDER, DYNAMO_CA: "other" }, true],
    [LOAD, IN_FILE, true],
    [LOAD, { ...IN_FILE, SELF_SIGNED: "yes" }, true],
    [JOIN, IN_FILE, true],
    [JOIN, { ...IN_FOLDER, DYNAMO_CA: "other" }, true],
    [STORE, IN_FILE, true],
    [STORE, BROKEN_STORE, true],
    [LOAD, BROKEN_STORE, true],
    [ADMIN, { ...IN_FILE, DENO_TLS_CA_STORE: "" }, false],
    ["admin status --ca other --url", IN_FILE, false],
  ] as const
) {
  const name = `${line} ${isTrusted ? "trusts" : "refuses"} with ${JSON.stringify(variables)}`;
  Deno.test(
    name,
    () => withDirectory(async (cwd) => deepEqual(await reaches(cwd, line, variables), isTrusted)),
  );
}
