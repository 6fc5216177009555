/**
 * Tests that the runbook docs/recovery.md works, and that of the last release. It causes each
 * failure, runs the commands of that section as they are written, and compares the cluster with the
 * test's own list of acknowledged writes.
 */
import { deepEqual, equal, ok } from "node:assert/strict";
import { assertAsCommented, commandsIn, DocsShell } from "../docs/docs_shell.ts";
import { editions } from "../released/manual.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { until } from "../support/until.ts";
import { type Block, isRun, pageOf } from "../support/markdown.ts";
import { call, contextOf, get, put } from "../support/rest_calls.ts";

/** Returns a runbook's command blocks, keyed by heading. Sections without commands are left out. */
const sectionsOf = (runbook: string) =>
  new Map(
    runbook.split(/^##+ /m)
      .map((text) => [text.split("\n")[0], pageOf("", text).blocks.filter(isRun)] as const)
      .filter(([, blocks]) => blocks.length > 0),
  );
const DEAD = ["n3", "n4", "n5"];
const KEYS_PER_WRITE = 60;

const pidOf = (id: string) =>
  `$(curl -s http://127.0.0.1:910${id[1]}/status | grep -o '"pid":[0-9]*' | cut -d: -f2)`;

class Rehearsal {
  /** The acknowledged value of each key; null if it is deleted. */
  readonly ledger = new Map<string, string | null>();
  readonly followed = new Set<string>();

  constructor(private readonly shell: DocsShell, readonly sections: Map<string, Block[]>) {}

  get url(): string {
    return this.shell.withFreePorts("http://127.0.0.1:9101");
  }

  async run(code: string): Promise<void> {
    for (const command of await commandsIn(code)) {
      assertAsCommented(command, await this.shell.run(command));
    }
  }

  /** Runs the commands of a section. */
  async follow(heading: string): Promise<void> {
    const blocks = this.sections.get(heading);
    ok(blocks !== undefined, `the page has no commands under '${heading}'`);
    for (const { code } of blocks) await this.run(code);
    this.followed.add(heading);
  }

  /** Kills the nodes, and runs the shell command `then` for each, with the node's id in `$id`. */
  crash(ids: readonly string[], then: string): Promise<void> {
    return this.run(
      ids.map((id) => `id=${id}; kill -9 ${pidOf(id)}; wait $(cat $id.pid); ${then}`).join("\n"),
    );
  }

  /** Writes new keys to all their owners, and returns them. */
  async write(prefix: string): Promise<string[]> {
    const keys = Array.from({ length: KEYS_PER_WRITE }, (_, i) => `${prefix}/${i}`);
    await Promise.all(keys.map(async (key) => {
      const { status, text } = await put(this.url, key, key, { query: "w=3&sloppy=false" });
      equal(status, 200, text);
      this.ledger.set(key, key);
    }));
    return keys;
  }

  async remove(key: string): Promise<void> {
    const url = `${this.url}/kv/${encodeURIComponent(key)}?w=3&r=3&sloppy=false`;
    equal((await call(url, { method: "DELETE" })).status, 200);
  }

  /** Returns the keys that none of the nodes `ids` owns. */
  async withoutOwner(keys: readonly string[], ids: readonly string[]): Promise<string[]> {
    const lacking: string[] = [];
    for (const key of keys) {
      const { preferenceList } = (await call(`${this.url}/ring/${encodeURIComponent(key)}`)).json;
      if (!preferenceList.some(({ id, primary }) => primary && ids.includes(id))) lacking.push(key);
    }
    ok(lacking.length > 0 && lacking.length < keys.length, "the story must lose some keys");
    return lacking;
  }

  /**
   * Waits until the running nodes believe that the nodes `ids` are up, or down if `up` is false.
   */
  untilSeen(ids: readonly string[], up: boolean): Promise<void> {
    const watchers = ["n1", "n2", ...up ? DEAD : []];
    return until(`${ids} count as ${up ? "up" : "down"}`, async () => {
      for (const watcher of watchers) {
        const url = this.shell.withFreePorts(`http://127.0.0.1:910${watcher[1]}/status`);
        const { peers } = JSON.parse((await call(url)).text);
        if (ids.some((id) => id !== watcher && peers[id].up !== up)) return false;
      }
      return true;
    });
  }

  async check(): Promise<void> {
    const found = new Map<string, string | null>();
    for (const key of this.ledger.keys()) {
      const { status, text } = await get(this.url, key);
      found.set(key, status === 404 ? null : text);
    }
    deepEqual(found, this.ledger);
  }
}

const RUNBOOKS = (await editions(isRun)).filter(({ path }) => path === "docs/recovery.md");
equal(RUNBOOKS[0]?.name, "docs/recovery.md");
for (const { name, text } of RUNBOOKS) {
  const title = `recovery: each story of ${name} ends with every key that can be saved`;
  Deno.test(title, (t) => rehearse(t, text));
}

const rehearse = (t: Deno.TestContext, runbook: string) =>
  withDirectory(async (root) => {
    await using shell = new DocsShell(root);
    const drill = new Rehearsal(shell, sectionsOf(runbook));
    const all = ["n1", "n2", ...DEAD];
    // With this seed, the ring has ranges that only n3, n4 and n5 own.
    await drill.run("export DYNAMO_SEED=recovery DYNAMO_DRAIN_MS=0 DYNAMO_GOSSIP_INTERVAL_MS=100");
    await drill.follow("The commands on this page");
    const story = async (heading: string, accident: () => Promise<void>) => {
      const isDone = await t.step(heading, async () => {
        await drill.untilSeen(all, true);
        await accident();
        await drill.follow(heading);
        await drill.check();
      });
      ok(isDone, "the later stories need this one's cluster");
    };
    const lose = (keys: readonly string[]) => keys.forEach((key) => drill.ledger.set(key, null));
    /** Exports the data, writes more keys, and destroys the three nodes. */
    const loseMachines = async (prefix: string) => {
      await drill.follow("Before anything happens");
      lose(await drill.withoutOwner(await drill.write(prefix), ["n1", "n2"]));
      await drill.crash(DEAD, "rm -r data/$id");
      await drill.untilSeen(DEAD, false);
    };

    await story("A mistaken delete", async () => {
      const users = await drill.write("user");
      const [order] = await drill.write("order") as [string];
      await drill.follow("Before anything happens");
      for (const key of [...users, order]) await drill.remove(key);
      lose([order]);
      await drill.write("user/new");
    });
    await story("One disk is lost", () => drill.crash(["n3"], "rm -r data/$id"));
    await story("Volumes were missing at a start", async () => {
      await drill.crash(DEAD, "mkdir -p volumes; mv data/$id volumes");
      await drill.run("start n3 n4 n5\nready n3 n4 n5");
      await drill.untilSeen(all, true);
      await drill.withoutOwner(await drill.write("interim"), ["n1", "n2"]);
    });
    let undone: string[] = [];
    await story("Restore all machines from snapshots", async () => {
      for (const id of all) {
        await drill.run(
          `pid=${pidOf(id)}; kill -STOP $pid; mkdir -p snapshots; ` +
            `cp -R data/${id} snapshots; kill -CONT $pid`,
        );
        if (id === "n2") (await drill.write("between")).forEach((key) => drill.ledger.delete(key));
      }
      undone = await drill.write("undone");
      await drill.remove("user/2");
      await drill.follow("Before anything happens");
      lose([...undone, ...await drill.write("abandoned")]);
    });
    await story("Roll forward", async () => {
      await drill.write("since");
      undone.forEach((key) => drill.ledger.set(key, key));
      lose(["user/2"]);
    });
    await story("Most machines are gone", () => loseMachines("late"));
    let context = "";
    await story("All machines are gone", async () => {
      await drill.follow("Before anything happens");
      context = contextOf(await get(drill.url, "user/1"));
      lose(await drill.withoutOwner(await drill.write("last"), ["n2"]));
      await drill.crash(all, "if [ $id = n2 ]; then mv data/n2 rescued; else rm -r data/$id; fi");
    });
    await t.step("a context from before still replaces what it has seen", async () => {
      equal((await put(drill.url, "user/1", "new", { context })).status, 200);
      equal((await get(drill.url, "user/1")).text, "new");
      drill.ledger.set("user/1", "new");
    });
    await story("Without new machines", () => loseMachines("final"));
    deepEqual(drill.followed, new Set(drill.sections.keys()));
  });
