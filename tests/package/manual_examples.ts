/** Runs and compiles the examples of this manual and of the last release's against the built exports. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { compilerPath } from "../../tools/compiler_path.ts";
import { CERT, KEY, OTHER_CERT } from "../../nodes/rpc/testing/certificates.ts";
import { lastManual } from "../released/manual.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { PROJECT } from "../support/sources.ts";
import { type Example, examplesOf, runIn, RUNTIMES } from "./user_project.ts";

export const TOKEN = "the-token-of-this-test";
export const LOOPBACK = { hostname: "127.0.0.1", port: 0, onListen: () => {} };

/** Runs `use` with a new cluster of one node. Each entry of `files` is a flag and its file's text. */
export function withNode(
  files: Record<string, string>,
  flags: readonly string[],
  use: (url: string) => Promise<void>,
): Promise<void> {
  return withDirectory(async (directory) => {
    const args = ["--port", "0", "--kv", join(directory, "node.sqlite3"), ...flags];
    for (const [flag, text] of Object.entries(files)) {
      await Deno.writeTextFile(join(directory, flag), text);
      args.push(`--${flag}`, join(directory, flag));
    }
    await using node = new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--cached-only", join(PROJECT, "cli/node.ts"), ...args],
      stdout: "piped",
      stderr: "null",
    }).spawn();
    let ready = "";
    for await (const text of node.stdout.pipeThrough(new TextDecoderStream())) {
      if ((ready += text).includes("\n")) break;
    }
    await use(JSON.parse(ready).url);
  });
}

export const at = (url: string, { code }: Example) =>
  code.replace(/https?:\/\/127\.0\.0\.1:9101/, url);

export async function runsPlain(project: string, example: Example): Promise<void> {
  const proxied: string[] = [];
  await using proxy = Deno.serve(LOOPBACK, ({ url }) => (proxied.push(url), new Response()));
  const proxyUrl = `http://127.0.0.1:${proxy.addr.port}`;
  const proxies = { HTTP_PROXY: proxyUrl, http_proxy: proxyUrl, NO_PROXY: "", no_proxy: "" };
  const env = { ...proxies, NODE_USE_ENV_PROXY: "1" };
  await withNode({}, ["--list-keys"], async (url) => {
    for (const runtime of RUNTIMES) {
      const code = at(url, example).replaceAll(/"(cart|basket|visits)"/g, `"$1-${runtime}"`);
      assert.deepEqual(await runIn(project, runtime, code, env), example.prints);
    }
  });
  assert.deepEqual(proxied, []);
}

export async function runsSecure(project: string, example: Example): Promise<void> {
  await Deno.writeTextFile(join(project, "token"), `${TOKEN}\n`);
  await Deno.writeTextFile(join(project, "cert.pem"), CERT);
  await withNode({ "cert": CERT, "key": KEY, "kv-token-file": TOKEN }, [], async (url) => {
    const variants = [
      { token: TOKEN, ca: CERT, routing: "partition-aware" },
      { token: "another-token", ca: CERT },
      { token: TOKEN, ca: OTHER_CERT },
      { token: TOKEN },
    ];
    const code = `${at(url, example)}
      for (const options of ${JSON.stringify(variants)}) {
        const other = new DynamoClient({ nodes: ["${url}"], ...options });
        const { outcome, error } = await other.put("large", new Uint8Array(500_000));
        console.log(outcome, error?.code ?? (await other.delete("large")).outcome);
      }`;
    for (const runtime of RUNTIMES) {
      assert.deepEqual(await runIn(project, runtime, code), [
        ...example.prints,
        "ok ok",
        "failed unauthorized",
        "failed unreachable",
        "failed unreachable",
      ]);
    }
  });
}

export async function runsReleasedClients(project: string): Promise<void> {
  const [plain, secure, ...others] = await examplesOf(join(await lastManual(), "docs/client.md"));
  await runsPlain(project, plain);
  await runsSecure(project, secure);
  assert.notDeepEqual(others, []);
  for (const example of others) await runsPlain(project, example);
}

/** Checks the files with `tsc`, and returns the lines that it prints. */
export function errorsOf(files: readonly string[], options: Record<string, string>): string[] {
  const flags = Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]);
  const args = ["--strict", "--noEmit", "--skipDefaultLibCheck", ...flags, ...files];
  const { success, stdout } = new Deno.Command(compilerPath(), { args, stderr: "inherit" })
    .outputSync();
  return success ? [] : new TextDecoder().decode(stdout).trim().split("\n");
}

export function writeFiles(project: string, texts: Record<string, string>): string[] {
  return Object.entries(texts).map(([name, text]) => {
    Deno.writeTextFileSync(join(project, name), text);
    return join(project, name);
  });
}

/**
 * The few declarations that the examples need, in place of `@types/node` and the libraries' types.
 */
const NODE_TYPES = `
  declare module "node:fs" { export function readFileSync(path: string, as: "utf8"): string; }
  declare const Deno: Record<"serve" | "test", (...args: unknown[]) => unknown>;
  declare module "node:process";
  declare module "axios";
  declare module "supertest";
  declare module "express" {
    export default function (): { post(path: string, serve: (request: any, response: any) => unknown): any };
  }
  declare module "node:test" {
    export function test(name: string, run: (t: { after(run: () => unknown): void }) => unknown): void;
  }
  declare module "node:assert/strict" {
    const assert: {
      ok(value: unknown, message?: string): asserts value;
      equal<T>(actual: unknown, expected: T, message?: string): asserts actual is T;
      deepEqual<T>(actual: unknown, expected: T): asserts actual is T;
    };
    export default assert;
  }`;

export async function compilesExamples(project: string): Promise<void> {
  const texts: Record<string, string> = { "node.d.ts": NODE_TYPES };
  const pages = [
    ["client.md", "js|ts", 3],
    ["testing.md", "js|ts", 3],
    ["testing-reference.md", "js", 1],
  ];
  for (const [name, folder] of Object.entries({ current: PROJECT, released: await lastManual() })) {
    for (const [page, languages, least] of pages) {
      const examples = await examplesOf(join(folder, "docs", page), languages);
      assert.ok(examples.length >= least, `${page} of ${name}`);
      for (const [i, { code }] of examples.entries()) texts[`${name}-${page}-${i + 1}.ts`] = code;
    }
  }
  assert.deepEqual(errorsOf(writeFiles(project, texts), { module: "nodenext" }), []);
}
