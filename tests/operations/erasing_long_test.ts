/**
 * Tests the steps of docs/security.md that erase a deleted value. It runs their commands as they
 * are written, and searches the bytes of all files that the nodes and the commands have left.
 */
import assert from "node:assert/strict";
import { readdir, readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { assertAsCommented, commandsIn, DocsShell } from "../docs/docs_shell.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { pageOf } from "../support/markdown.ts";
import { call, contextOf, get, put } from "../support/rest_calls.ts";
import { PROJECT } from "../support/sources.ts";
import { until } from "../support/until.ts";

function blocksOf(page: string, heading: string): string[] {
  const sections = Deno.readTextFileSync(join(PROJECT, "docs", page)).split(/^## /m);
  const section = sections.find((text) => text.startsWith(heading)) ?? "";
  return pageOf(page, section).blocks.map(({ code }) => code);
}

const [REFILL, MOVE] = blocksOf("security.md", "Erasing a deleted value");
/** The runbook's shell functions, without the five nodes that it starts with them. */
const FUNCTIONS = /^start\(\).*^}$/ms.exec(blocksOf("recovery.md", "The commands on")[0])[0];

/** Each text has a multiple of three bytes, so its base64 is the same wherever it is repeated. */
const SECRETS = {
  // The store keeps a small value as base64 in its log, and a large one as raw bytes in chunks.
  "gone/small": { text: "a small secret.", times: 1 },
  "gone/large": { text: "a large secret.", times: 10_000 },
  "overwritten": { text: "a former value.", times: 1 },
};
const TEXTS = Object.values(SECRETS).map(({ text }) => text);

class Cluster {
  /** The value that each key must keep. */
  readonly kept = new Map<string, string>();

  constructor(private readonly shell: DocsShell, readonly ids: readonly string[]) {}

  urlOf(id: string): string {
    return this.shell.withFreePorts(`http://127.0.0.1:910${id[1]}`);
  }

  get url(): string {
    return this.urlOf("n1");
  }

  async run(code: string): Promise<void> {
    for (const command of await commandsIn(code)) {
      assertAsCommented(command, await this.shell.run(command));
    }
  }

  start(settings: string): Promise<void> {
    const peers = this.ids.map((id) => `${id}=http://127.0.0.1:910${id[1]}`);
    return this.run(`(umask 077; openssl rand -hex 16 > secret)
      export DYNAMO_SECRET_FILE=secret DYNAMO_PEERS=${peers} ${settings}
      export DYNAMO_SEED=erasing DYNAMO_DRAIN_MS=0 DYNAMO_GOSSIP_INTERVAL_MS=100
      access="--url http://127.0.0.1:9101" ids="${this.ids.join(" ")}"
      ${FUNCTIONS}
      start $ids; dynamo admin init $access`);
  }

  async write(key: string, value: string, context?: string): Promise<void> {
    const { status, text } = await put(this.url, key, value, { context });
    assert.equal(status, 200, text);
  }

  async keep(prefix: string): Promise<void> {
    for (let i = 0; i < 10; i++) {
      const [key, value] = [`${prefix}/${i}`, `${prefix} ${i};`.repeat(i === 0 ? 20_000 : 1)];
      await this.write(key, value);
      this.kept.set(key, value);
    }
  }

  async writeSecrets(): Promise<void> {
    for (const [key, { text, times }] of Object.entries(SECRETS)) {
      await this.write(key, text.repeat(times));
    }
  }

  async removeSecrets(): Promise<void> {
    for (const key of ["gone/small", "gone/large"]) {
      const url = `${this.url}/kv/${encodeURIComponent(key)}`;
      assert.equal((await call(url, { method: "DELETE" })).status, 200);
    }
    await this.write("overwritten", "new", contextOf(await get(this.url, "overwritten")));
    this.kept.set("overwritten", "new");
  }

  statuses() {
    return Promise.all(this.ids.map(async (id) => (await call(`${this.urlOf(id)}/status`)).json));
  }

  /** Returns the directories that have a file with the text in it, raw or in base64. */
  async placesOf(text: string): Promise<string[]> {
    const places = new Set<string>();
    const { directory } = this.shell;
    for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const bytes = await readFile(join(entry.parentPath, entry.name));
      if (!bytes.includes(text) && !bytes.includes(btoa(text))) continue;
      places.add(relative(directory, entry.parentPath) || ".");
    }
    return [...places].sort();
  }

  async assertErased(texts: readonly string[]): Promise<void> {
    for (const text of texts) assert.deepEqual(await this.placesOf(text), [], text);
    for (const [key, value] of this.kept) assert.equal((await get(this.url, key)).text, value, key);
    assert.equal((await get(this.url, "gone/small")).status, 404);
  }
}

function test(name: string, ids: string[], body: (cluster: Cluster) => Promise<void>): void {
  Deno.test(`erasing: ${name}`, () =>
    withDirectory(async (root) => {
      await using shell = new DocsShell(root);
      await body(new Cluster(shell, ids));
    }));
}

test("a refill of each node erases values and reaped keys", ["n1", "n2", "n3", "n4"], async (c) => {
  await c.start("DYNAMO_TOMBSTONE_GRACE_MS=2000 DYNAMO_REAP_INTERVAL_MS=200");
  await c.keep("before");
  // An owner misses the puts, so that the fourth node stores a value as a stand-in.
  const { preferenceList } = (await call(`${c.url}/ring/gone%2Fsmall`)).json;
  const owner = preferenceList.find(({ id, primary }) => primary && id !== "n1").id;
  await c.run(`stop ${owner}`);
  await c.writeSecrets();
  await c.run(`start ${owner}; ready ${owner}`);
  const untilOnOwnersAlone = (keys: number) =>
    until(`only the three copies of ${keys} keys are left`, async () => {
      const statuses = await c.statuses();
      return statuses.reduce((sum, status) => sum + status.keys, 0) === 3 * keys &&
        statuses.every(({ hints }) => Object.values(hints).every((count) => count === 0));
    });
  await untilOnOwnersAlone(c.kept.size + TEXTS.length);
  await c.removeSecrets();
  await untilOnOwnersAlone(c.kept.size);
  assert.deepEqual(await c.placesOf(TEXTS[0]), c.ids.map((id) => `data/${id}`));
  for (const text of [...TEXTS, "gone/"]) assert.notDeepEqual(await c.placesOf(text), [], text);

  for (const id of c.ids) {
    await c.run(`id=${id}\n${REFILL}`);
    await c.keep(`after-${id}`);
  }
  await c.assertErased([...TEXTS, "gone/"]);
});

test("a move of a single node erases values, but not a tombstone's key", ["n1"], async (c) => {
  await c.start("DYNAMO_N=1");
  await c.keep("before");
  await c.writeSecrets();
  await c.removeSecrets();
  await c.run("stop n1; start n1; ready n1");
  for (const text of TEXTS) assert.deepEqual(await c.placesOf(text), ["data/n1"], text);

  await c.run(MOVE);
  await c.assertErased(TEXTS);
  assert.deepEqual(await c.placesOf("gone/"), ["data/n1"]);
});
