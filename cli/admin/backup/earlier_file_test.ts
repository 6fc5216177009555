/** Tests which earlier files an export keeps, and what its warnings say about them. */
import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import { join, resolve } from "node:path";
import { positionOf } from "../../../lib/dynamo/ring/position.ts";
import { compareText } from "../../../lib/dynamo/util/compare.ts";
import type { Version } from "../../../lib/dynamo/versions/versions.ts";
import { withDirectory } from "../../../tests/support/live_cluster.ts";
import type { Kept, Origin } from "./earlier_file.ts";
import { writeExport } from "./export.ts";
import { ExportText, type Head } from "./file_format.ts";
import { replacing } from "./members_under_test.ts";

type Keys = Readonly<Record<string, Version>>;

const DAY_MS = 86_400_000;
const RESTORE_ERA = 1.7e15;
const ago = (days: number) => new Date(Date.now() - days * DAY_MS).toISOString();
const HEAD: Head = {
  cluster: "c",
  clusterId: "id",
  startedAt: ago(7),
  reapingEra: 10,
  mode: "dvv",
  siblingsMax: 9,
  siblingBytesMax: 99,
};

const FIRST: Version = { value: "YQ==", contentType: "a/b", dot: ["a", 1], clock: [], stampUs: 1 };
const SECOND: Version = { ...FIRST, dot: ["a", 2], clock: [["a", 1]], stampUs: 2 };
const DELETED: Version = { ...SECOND, value: null };
/** A version that is concurrent with all the others, and newer than every export. */
const FRESH: Version = { ...FIRST, dot: ["b", 1], stampUs: 4e15 };
/** Keys that both files share, so that the comparison must stay in step while it passes them. */
const COMMON: Keys = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`c${i}`, FIRST]));

const QUIET = { clusterId: "id", reapingEra: 10 };
const REAPING = { clusterId: "id", reapingEra: 2_000_000 };
const RESTORED = { clusterId: "id", reapingEra: RESTORE_ERA, restore: { era: RESTORE_ERA } };

const recordsOf = (keys: Keys) =>
  Object.entries({ ...COMMON, ...keys }).map(([key, version]) => ({ key, siblings: [version] }))
    .sort((a, b) => compareText(positionOf(a.key), positionOf(b.key)));

function fileOf(keys: Keys, head: Partial<Head> = {}): string {
  const text = new ExportText();
  return text.head({ ...HEAD, ...head }) + text.records(recordsOf(keys)) + text.end();
}

async function exported(
  out: string,
  keys: Keys,
  member: Origin["members"][number],
  mode = HEAD.mode,
  meanwhile = () => {},
): Promise<{ kept?: Kept; stderr: string }> {
  const seen = { stdout: "", stderr: "" };
  using stack = new DisposableStack();
  stack.use(replacing(Deno, "addSignalListener", () => {}));
  for (const name of ["stdout", "stderr"] as const) {
    stack.use(replacing(Deno[name], "writeSync", (bytes) => {
      seen[name] += new TextDecoder().decode(bytes);
      return bytes.length;
    }));
  }
  async function* windows() {
    meanwhile();
    yield { records: recordsOf(keys), done: 1 };
  }
  const flags = ["--secret-file", "secret"];
  const origin = { members: [member], graceMs: DAY_MS, urls: ["http://n1", "http://n2"], flags };
  const code = await writeExport(
    {
      head: { ...HEAD, mode, startedAt: ago(0), reapingEra: member.reapingEra },
      windows: windows(),
      finish: () => ({ gaps: { unreachable: [] }, warnings: [], origin }),
    },
    { out, json: true },
  );
  equal(code, 0);
  return { kept: JSON.parse(seen.stdout).kept, stderr: seen.stderr };
}

const textsIn = (directory: string) =>
  [...Deno.readDirSync(directory)].map(({ name }) => Deno.readTextFileSync(join(directory, name)));

const WRITE = fileOf({ k: FIRST });
const VECTOR_CLOCK = { mode: "vector-clock" } as const;

/**
 * A test case: its name, the earlier file, the cluster's keys, the cluster's history, and its
 * version mode.
 */
type Case = readonly [string, string, Keys, Origin["members"][number], Head["mode"]?];

const KEPT: readonly Case[] = [
  ["a write that a restore has undone", WRITE, {}, RESTORED],
  ["a delete that a restore has undone", fileOf({ k: DELETED }), { k: FIRST }, RESTORED],
  ["a write whose key was put again after the restore", WRITE, { k: FRESH }, RESTORED],
  ["a reaped delete that a restore has undone", fileOf({}), { k: FIRST }, RESTORED],
  [
    "a file of 0.2.0",
    fileOf({ k: FIRST }, { clusterId: undefined, reapingEra: undefined }),
    {},
    RESTORED,
  ],
  ["a second restore", fileOf({ k: FIRST }, { reapingEra: RESTORE_ERA - 9 }), {}, RESTORED],
  ["no mark, and no reaping", WRITE, {}, QUIET],
  ["no mark, no reaping, and the key was put again", WRITE, { k: FRESH }, QUIET],
  ["no mark, and reaping has gone back", WRITE, {}, { clusterId: "id", reapingEra: 2 }],
  ["no mark, and a replaced value is back", fileOf({ k: SECOND }), { k: FIRST }, REAPING],
  ["no mark, and a young file", fileOf({ k: FIRST }, { startedAt: ago(0.5) }), {}, REAPING],
  ["a cut file", WRITE.slice(0, -200), {}, QUIET],
  ["a damaged head after a restore", WRITE.slice(9), {}, RESTORED],
];

const REPLACED: readonly Case[] = [
  ["an overwrite", WRITE, { k: SECOND }, QUIET],
  ["a delete", WRITE, { k: DELETED }, QUIET],
  ["a reaped tombstone", fileOf({ k: DELETED }), {}, QUIET],
  ["a reaped tombstone, and a new put", fileOf({ k: DELETED }), { k: FRESH }, QUIET],
  ["a reaped delete", WRITE, {}, REAPING],
  ["a reaped delete, and a new put", WRITE, { k: FRESH }, REAPING],
  ["a shortened clock", fileOf({ k: SECOND }), { k: { ...SECOND, clock: [] } }, QUIET],
  [
    "a truncated vector clock",
    fileOf({ k: { ...FIRST, clock: [["a", 1, 1]] } }, VECTOR_CLOCK),
    { k: { ...FRESH, clock: [["b", 1, 2]] } },
    QUIET,
    VECTOR_CLOCK.mode,
  ],
  ["an import of old keys", fileOf({}), { k: FIRST }, QUIET],
  ["a restore that was rolled forward", WRITE, { k: FIRST, other: FRESH }, RESTORED],
  [
    "a reaped delete long after a restore",
    fileOf({ k: FIRST }, { reapingEra: RESTORE_ERA }),
    {},
    { ...RESTORED, reapingEra: RESTORE_ERA + 2_000_000 },
  ],
  ["another cluster", fileOf({ k: FIRST }, { clusterId: "other", startedAt: ago(0) }), {}, QUIET],
  ["a file that is no export", "text", {}, QUIET],
  ["an empty file", "", {}, RESTORED],
];

for (const [cases, isKept] of [[KEPT, true], [REPLACED, false]] as const) {
  for (const [name, earlier, keys, member, mode] of cases) {
    Deno.test(`export ${isKept ? "keeps" : "replaces"} the earlier file: ${name}`, () =>
      withDirectory(async (directory) => {
        const out = join(directory, "out");
        await Deno.writeTextFile(out, earlier);
        const { kept, stderr } = await exported(out, keys, member, mode);
        equal(kept && await Deno.readTextFile(kept.file), isKept ? earlier : undefined);
        equal(stderr.includes("is kept as"), isKept);
        equal((await exported(out, keys, member, mode)).kept, undefined);
        equal(textsIn(directory).length, isKept ? 2 : 1);
      }));
  }
}

Deno.test("export: a shell reads the command that rolls forward, and a link stays a link", () =>
  withDirectory(async (directory) => {
    const [out, link] = [join(directory, "it's $HOME `x` *"), join(directory, "latest")];
    await Deno.writeTextFile(out, WRITE);
    await Deno.symlink(out, link);
    const { kept, stderr } = await exported(link, {}, RESTORED);
    ok(kept?.rollForward !== undefined);
    ok(kept.file.startsWith(`${await Deno.realPath(out)}.replaced-`));
    ok(stderr.includes(kept.rollForward) && Deno.lstatSync(link).isSymlink);
    const args = ["-c", `printf '%s\\n' ${kept.rollForward}`];
    const { stdout } = await new Deno.Command("sh", { args }).output();
    deepEqual(new TextDecoder().decode(stdout).trimEnd().split("\n").slice(2), [
      ...["admin", "import", "--in", kept.file],
      ...["--url", "http://n1,http://n2", "--secret-file", resolve("secret")],
    ]);
  }));

Deno.test("export: it offers no import that cannot help, and names a key that stays undeleted", () =>
  withDirectory(async (directory) => {
    const out = join(directory, "out");
    await Deno.writeTextFile(out, fileOf({}));
    const { kept, stderr } = await exported(out, { k: FIRST, other: FRESH }, RESTORED);
    deepEqual([kept?.rollForward, kept?.revivedKeys], [undefined, 1]);
    match(stderr, /1 older key .* such as 'k'.* have not restored to get them back/);
    await Deno.writeTextFile(out, WRITE.replace("YQ==", "Yg=="));
    const damaged = await exported(out, {}, RESTORED);
    deepEqual(Object.keys(damaged.kept ?? {}), ["file"]);
    match(damaged.stderr, /do not match the checksum/);
  }));

Deno.test("export: no kept file is lost to the same time, a lack of hard links, or a failure", () =>
  withDirectory(async (directory) => {
    const out = join(directory, "out");
    const fileWith = (key: string) => fileOf({ [key]: FIRST });
    using _time = replacing(Date.prototype, "toISOString", () => HEAD.startedAt);
    const fail = () => Promise.reject(new Error("Operation not permitted"));
    const replace = async (key: string, broken?: "link" | "rename") => {
      await Deno.writeTextFile(out, fileWith(key));
      using _broken = broken && replacing(Deno, broken, fail);
      await exported(out, {}, RESTORED);
    };
    await replace("a");
    await replace("b");
    await replace("c", "link");
    await rejects(replace("d", "rename"), /cannot write/);
    deepEqual(textsIn(directory).sort(), ["a", "b", "c", "d", "d"].map(fileWith).sort());
  }));

Deno.test("export: one that another has overtaken keeps that file only if a restore came after it", () =>
  withDirectory(async (directory) => {
    const out = join(directory, "out");
    const overtake = () => {
      Deno.writeTextFileSync(`${out}.partial`, fileOf({ k: SECOND }, { startedAt: ago(0) }));
      Deno.renameSync(`${out}.partial`, out);
    };
    const { kept, stderr } = await exported(out, { k: FIRST }, QUIET, HEAD.mode, overtake);
    equal(kept, undefined);
    match(stderr, /^warning: another export has written .* meanwhile/);
    ok((await exported(out, { k: FIRST }, RESTORED, HEAD.mode, overtake)).kept?.rollForward);
  }));

const SNAPSHOTS_AT = ago(8);
/**
 * Returns the history of a cluster that was restored from snapshots which had been through these
 * earlier restores.
 */
const restoredAfter = (...earlierNames: string[]) => ({
  ...RESTORED,
  restore: { era: RESTORE_ERA, earlierNames, disks: [{ lastRanAt: SNAPSHOTS_AT }] },
});

Deno.test("export: a file of a restore that was given up proves no delete, and gives only its news", () =>
  withDirectory(async (directory) => {
    const head = { reapingEra: RESTORE_ERA - 9, restore: { name: "first", at: ago(7.5) } };
    const keptIn = async (name, member) => {
      await Deno.writeTextFile(join(directory, name), fileOf({ since: FRESH }, head));
      const { kept } = await exported(join(directory, name), { k: FIRST }, member);
      return [kept.revivedKeys, kept.rollForward.match(/--since '?([^ ']+)/)?.[1]];
    };
    deepEqual(await keptIn("given up", restoredAfter()), [undefined, SNAPSHOTS_AT]);
    const undated = restoredAfter();
    undated.restore.disks.push({ lastRanAt: null });
    deepEqual(await keptIn("undated", undated), [undefined, head.restore.at]);
    deepEqual(await keptIn("continued", restoredAfter("first")), [1, undefined]);
  }));

Deno.test("export: the first one after a restore names the kept files that are newer than the snapshots", () =>
  withDirectory(async (directory) => {
    const out = join(directory, "out");
    await Deno.writeTextFile(`${out}.replaced-older`, fileOf({}, { startedAt: ago(9) }));
    await Deno.writeTextFile(`${out}.replaced-foreign`, fileOf({}, { clusterId: "other" }));
    await Deno.writeTextFile(`${out}.replaced-newer`, WRITE);
    await Deno.writeTextFile(out, fileOf({}));
    const { stderr } = await exported(out, {}, restoredAfter());
    deepEqual(stderr.match(/(?<=--in \S*replaced-)\w+/g), ["newer"]);
    equal((await exported(out, {}, restoredAfter())).stderr, "");
  }));
