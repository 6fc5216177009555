/** Tests what `admin export` writes and prints, and when it refuses. */
import { deepEqual, equal, match, rejects } from "node:assert/strict";
import { findMembers } from "../../../cluster/client/members.ts";
import { withDirectory } from "../../../tests/support/live_cluster.ts";
import type { Access } from "../access.ts";
import { exportCluster, type ExportFlags } from "./export.ts";
import { capturing, namesIn } from "./files_under_test.ts";
import { at, DOWN, known, record, type Script, ScriptedMembers } from "./members_under_test.ts";
import { VERSION } from "../../../nodes/system/version.ts";

const SETTINGS = { mode: "dvv", siblingsMax: 9, siblingBytesMax: 99 } as const;

interface Case {
  /** The members. Those in `down` never answer. */
  readonly ids?: readonly string[];
  readonly down?: readonly string[];
  /** The owners of the ring's only range. By default, they are the members. */
  readonly owners?: readonly string[];
  readonly flags?: Omit<ExportFlags, "out">;
  readonly hasSecret?: boolean;
  readonly records?: readonly object[];
  /** How the members' pages differ from those of healthy members. */
  readonly pages?: Script;
  /** How the status of n1 differs from that of a healthy member, before and after the reading. */
  readonly first?: object;
  readonly last?: object | Error;
}

const CONFIG = { n: 3, r: 2, w: 2, pr: 0, pw: 0, ...SETTINGS };
const FIVE = ["n1", "n2", "n3", "n4", "n5"];
const recovery = (fields: object) => ({
  recovery: { status: "settled", waitingFor: [], ...fields },
});

/** Exports a cluster of scripted members. */
async function exported(out: string, given: Case = {}) {
  const { ids = ["n1"], down = [], owners = ids, hasSecret = true } = given;
  const { records = [record("1")], first = {}, last = first } = given;
  using members = new ScriptedMembers((request) =>
    down.includes(request.id) ? { failure: DOWN } : { records, ...given.pages?.(request) }
  );
  const healthy = {
    cluster: "c",
    version: VERSION,
    memberStatus: "member",
    reapingEra: 0,
    ready: true,
    config: CONFIG,
    ringVersion: "",
    ...recovery({}),
    members: ids.map((id) => known(id)),
    keys: 1,
    bytesOnDisk: null,
    hints: {},
    peers: {},
    antiEntropy: { ready: true },
    warnings: [],
    warningCodes: [],
  };
  const range = { start: at("0"), end: at("0"), share: 1, primaries: owners };
  const access = {
    timeoutMs: members.timeoutMs,
    members() {
      equal(hasSecret, true, "this needs the secret");
      return findMembers(this as unknown as Access, ["http://n1"]);
    },
    ask(url: string, route: string, question = {}) {
      if (route === "GET /ring") return Promise.resolve({ ringVersion: "", ranges: [range] });
      if (route !== "GET /status") return members.ask(url, route, question);
      const id = new URL(url).hostname;
      const changes = id !== "n1" ? {} : members.requests.length === 0 ? first : last;
      if (down.includes(id) || changes instanceof Error) return Promise.reject(DOWN);
      return Promise.resolve({ ...healthy, id, ...changes });
    },
  };
  using seen = capturing();
  equal(await exportCluster(access as unknown as Access, { out, ...given.flags }), 0);
  return { stdout: seen.stdout, stderr: seen.stderr.replace(/^.*\r.\[K/s, "") };
}

Deno.test("export: standard output has only the data, and a file leaves it to the result", async () => {
  const { stdout, stderr } = await exported("-");
  const [head, line, end, ...rest] = stdout.trimEnd().split("\n").map((text) => JSON.parse(text));
  deepEqual(
    [head.format, head.version, head.cluster, head.siblingsMax],
    ["dynamo-export", 1, "c", 9],
  );
  deepEqual(line, { key: "1", siblings: record("1").siblings });
  deepEqual([end.end, end.keys, end.unreachable, rest], [true, 1, [], []]);
  equal(stderr, "Exported 1 key.\n");
  equal(
    (await exported("-", { flags: { json: true } })).stderr,
    '{"keys":1,"unreachable":[],"liveKeys":1,"deletedKeys":0}\n',
  );
  await withDirectory(async (directory) => {
    const out = `${directory}/file`;
    deepEqual(await exported(out), { stdout: `Exported 1 key to ${out}.\n`, stderr: "" });
  });
  await rejects(exported("-", { hasSecret: false }), /needs the secret/);
});

Deno.test("export: it warns of members that it missed, and of a lone node that is not ready", async () => {
  const { stdout, stderr } = await exported("-", { ids: ["n1", "n2"], down: ["n2"] });
  match(stdout, /"unreachable":\["n2"\]/);
  match(
    stderr,
    /^warning: n2 was not read completely: it is down\nwarning: only writes with W of 2 or more/,
  );
  const first = { ready: false, warnings: ["it is claimed"], warningCodes: ["claimed"] };
  match((await exported("-", { first })).stderr, /^warning: it is claimed\n/);
});

const MISSING = [{ id: "n4", dataId: "a" }, { id: "n5", dataId: "b" }];
const withN5Down = (given: Case): Case => ({ ids: FIVE, down: ["n5"], ...given });
const ofN4 = (page: ReturnType<Script>): Script => ({ id }) => id === "n4" ? page : undefined;

/** The states in which an export may lack acknowledged writes, each with the cause that it names. */
const NOT_WHOLE: Record<string, [Case, RegExp]> = {
  "W members are down": [{ ids: FIVE, down: ["n4", "n5"] }, /only on n4 and n5/],
  "one member has W=1": [withN5Down({ first: { config: { ...CONFIG, w: 1 } } }), /only on n5/],
  "a second member fails half-way": [
    withN5Down({
      pages: ({ id, from }) => {
        if (from === at("0")) return { end: at("8") };
        return id === "n4" ? { failure: DOWN } : undefined;
      },
    }),
    /only on n4 and n5/,
  ],
  "a second member is refilled": [withN5Down({ pages: ofN4({ recovering: true }) }), /n4 and n5/],
  "a second member has a damaged record": [
    withN5Down({ pages: ofN4({ damaged: [{ position: at("1"), key: "1" }] }) }),
    /only on n4 and n5/,
  ],
  "a disk was refilled without the member that is down": [
    withN5Down({ first: recovery({ unchecked: ["n1"] }) }),
    /only on n1 and n5/,
  ],
  "the ranges of a removed member are not copied yet": [
    withN5Down({ owners: ["n1", "n5", "n6"] }),
    /only on n5 and n6/,
  ],
  "a range is in doubt": [{ first: recovery({ doubtful: [at("0")] }) }, /a loss is possible/],
  "a range is lost": [{ first: recovery({ neverComplete: [at("0")] }) }, /a loss is possible/],
  "disks go missing meanwhile": [{ last: recovery({ missing: MISSING }) }, /a loss is possible/],
  "disks return meanwhile": [
    { first: recovery({ missing: MISSING }), last: {} },
    /a loss is possible/,
  ],
  "a record is lost meanwhile": [{ last: { warningCodes: ["record-lost"] } }, /were given up/],
  "the cluster is restored meanwhile": [
    { last: { restore: { name: "r", era: 1e15 } } },
    /restored during the export/,
  ],
};

for (const [state, [given, cause]] of Object.entries(NOT_WHOLE)) {
  Deno.test(`export: it needs --partial if ${state}`, () =>
    withDirectory(async (directory) => {
      const out = `${directory}/file`;
      await rejects(exported(out, given), { kind: "failed", message: cause });
      await rejects(exported(out, { ...given, flags: { complete: true } }), { kind: "failed" });
      deepEqual(namesIn(directory), []);
      match((await exported(out, { ...given, flags: { partial: true } })).stderr, cause);
      deepEqual(namesIn(directory), ["file"]);
    }));
}

Deno.test("export: it is whole with fewer than W disks unread, or without a last status", async () => {
  const cases: Case[] = [
    withN5Down({ first: recovery({ unchecked: ["n5"] }) }),
    { ids: FIVE, owners: ["n1", "n2", "n6"], flags: { complete: true } },
    { last: DOWN, flags: { complete: true } },
  ];
  for (const given of cases) match((await exported("-", given)).stdout, /"end":true,"keys":1,/);
});

Deno.test("export: --complete fails without a member, or for a node that another cluster claims", () =>
  withDirectory(async (directory) => {
    const [out, flags] = [`${directory}/file`, { complete: true }];
    await rejects(exported(out, { flags, ids: ["n1", "n2"], down: ["n2"] }), {
      kind: "failed",
      message: "the export would not be complete: n2 was not read completely: it is down",
    });
    const first = { ready: false, claimed: true };
    await rejects(exported(out, { flags, first }), /complete: n1 is claimed/);
    deepEqual(namesIn(directory), []);
  }));

Deno.test("export: it replaces no file and no link, and says so before it asks a node", () =>
  withDirectory(async (directory) => {
    const path = (name: string) => `${directory}/${name}`;
    await Deno.writeTextFile(path("table"), "name,city");
    await Deno.writeTextFile(path("empty"), "");
    await Deno.symlink(path("table"), path("link"));
    await Deno.symlink(path("nothing"), path("dangling"));
    const names = namesIn(directory).sort();
    for (const name of names) {
      const refusal = { kind: "refused", message: /exists, and an export replaces no file/ };
      await rejects(exported(path(name), { hasSecret: false }), refusal, name);
    }
    for (const out of [path("table/"), path("nothing/"), ""]) {
      await rejects(exported(out, { hasSecret: false }), { kind: "refused" }, out);
    }
    deepEqual(namesIn(directory).sort(), names);
    equal(await Deno.readTextFile(path("link")), "name,city");
  }));

Deno.test("export: it names the file that it has written into a directory", () =>
  withDirectory(async (directory) => {
    const { stdout } = await exported(`${directory}/`);
    equal(stdout, `Exported 1 key to ${directory}/${namesIn(directory)}.\n`);
    const { file } = JSON.parse((await exported(directory, { flags: { json: true } })).stdout);
    match(await Deno.readTextFile(file), /"end":true/);
    equal(namesIn(directory).length, 2);
  }));

Deno.test("export: its last message counts deleted keys apart, and a key with a value as live", async () => {
  const [value] = record("1").siblings;
  const tombstone = { ...value, dot: ["other", 1], value: null };
  const records = [
    { ...record("1"), siblings: [tombstone] },
    { ...record("2"), siblings: [tombstone] },
    { ...record("3"), siblings: [value, tombstone] },
  ];
  equal((await exported("-", { records })).stderr, "Exported 3 keys: 1 live and 2 deleted.\n");
});
