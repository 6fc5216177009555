import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { readResult, type Result } from "../lib/experiments/report/result.ts";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { until } from "../tests/support/until.ts";

const PROJECT = dirname(dirname(fileURLToPath(import.meta.url)));
const BALANCE = [
  "run",
  "load-balance",
  "--seed",
  "5",
  "--set",
  "tokens=2,4,8",
  "--set",
  "rings=4",
  // These values are not in the published figure, so no check compares this small sample of rings
  // with that figure.
  "--set",
  "nodes=20",
  "--set",
  "strategies=random-tokens,equal-partitions-dealt",
];

interface Ended {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

function experiment(...args: string[]): Promise<Ended> {
  return experimentIn(PROJECT, ...args);
}

async function experimentIn(cwd: string, ...args: string[]): Promise<Ended> {
  const command = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", join(PROJECT, "cli/experiment.ts"), ...args],
    cwd,
    stdout: "piped",
    stderr: "piped",
  });
  const { code, stdout, stderr } = await command.output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, stdout: text(stdout), stderr: text(stderr) };
}

async function resultIn(dir: string): Promise<Result> {
  return readResult(JSON.parse(await Deno.readTextFile(join(dir, "result.json"))));
}

Deno.test("experiment list names every experiment with its engines", async () => {
  const { code, stdout } = await experiment("list", "--json");
  assert.equal(code, 0);
  const listed = JSON.parse(stdout) as { name: string; engines: string[] }[];
  assert.ok(listed.some(({ name, engines }) => name === "pbs-table" && engines.includes("model")));
});

Deno.test("experiment run without --out uses a new directory, and names the file to open", async () => {
  await withDirectory(async (dir) => {
    const { code, stdout, stderr } = await experimentIn(dir, ...BALANCE);
    assert.equal(code, 0, stderr);
    const [, report = ""] = /^Open (out\/load-balance-\d{8}-\d{6}\/report\.html)$/m.exec(stdout) ??
      [];
    assert.match(await Deno.readTextFile(join(dir, report)), /^<!doctype html>/);
    const resumed = await experimentIn(dir, ...BALANCE, "--resume");
    assert.equal(resumed.code, 2);
    assert.match(resumed.stderr, /--resume needs --out/);
  });
});

Deno.test("experiment run writes all files, and two merged shards equal the whole run", async () => {
  await withDirectory(async (dir) => {
    const at = (name: string) => join(dir, name);
    const whole = await experiment(...BALANCE, "--out", at("whole"));
    assert.equal(whole.code, 0, whole.stderr);
    const names = [...Deno.readDirSync(at("whole"))].map(({ name }) => name).toSorted();
    assert.deepEqual(names, [
      "efficiency.svg",
      "points.jsonl",
      "report.html",
      "result.json",
      "rows.csv",
    ]);
    for (const i of [1, 2]) {
      const { code, stderr } = await experiment(
        ...[...BALANCE, "--shard", `${i}/2`, "--workers", "1", "--out", at(`part${i}`)],
      );
      assert.equal(code, 0, stderr);
    }
    const merged = await experiment("merge", at("part2"), at("part1"), "--out", at("merged"));
    assert.equal(merged.code, 0, merged.stderr);
    const [one, two] = [await resultIn(at("whole")), await resultIn(at("merged"))];
    assert.equal(one.rows.length, 6);
    assert.deepEqual(two.rows, one.rows);
    assert.deepEqual(two.series, one.series);
    assert.equal(two.environment.command, one.environment.command);
    const half = await experiment("merge", at("part1"), "--out", at("half"));
    assert.equal(half.code, 1);
    assert.match(half.stderr, /3 of 6 points are missing/);
  });
});

Deno.test("experiment run continues where it was stopped", async () => {
  await withDirectory(async (dir) => {
    const out = join(dir, "run");
    assert.equal((await experiment(...BALANCE, "--out", out)).code, 0);
    const whole = await resultIn(out);
    const points = join(out, "points.jsonl");
    // The file is cut to look as it would after a kill: three points and half a line.
    const lines = (await Deno.readTextFile(points)).split("\n");
    const kept = lines.slice(0, 4).map((line) =>
      line.replace(/"durationMs":[\d.]+/, '"durationMs":123456')
    );
    await Deno.writeTextFile(points, kept.join("\n") + "\n" + lines[4]?.slice(0, 20));
    const { code, stderr } = await experiment(...BALANCE, "--out", out);
    assert.equal(code, 0, stderr);
    const resumed = await resultIn(out);
    assert.deepEqual(resumed.rows, whole.rows);
    assert.ok(resumed.durationMs > 3 * 123_456, "the three points were not run again");
    const other = await experiment(...BALANCE, "--set", "nodes=10", "--out", out);
    assert.equal(other.code, 2);
    assert.match(other.stderr, /contains another run: the parameters differ/);
  });
});

Deno.test("experiment run takes a file that describes an experiment, and continues the same one only", async () => {
  await withDirectory(async (dir) => {
    const file = join(dir, "mine.JSON");
    const out = join(dir, "run");
    const own = {
      name: "mine",
      question: "Is every operation served?",
      workload: { operations: 50 },
      vary: { quorums: ["3/1/1", "3/2/2"] },
      checks: [{ figure: "served", least: 100 }],
    };
    await Deno.writeTextFile(file, JSON.stringify(own));
    const { code, stdout, stderr } = await experiment("run", file, "--out", out);
    assert.equal(code, 0, stderr);
    assert.match(stdout, /✓ served: 100 \(at least 100\)/);
    const { environment, rows } = await resultIn(out);
    assert.equal(rows[0]?.quorums, "3/1/1");
    assert.match(environment.command, /experiment run mine\.json --engine simulated/);

    await Deno.writeTextFile(file, JSON.stringify({ ...own, runs: 2 }));
    const other = await experiment("run", file, "--out", out);
    assert.equal(other.code, 2);
    assert.match(other.stderr, /contains another run: the experiment's file differs/);
    await Deno.writeTextFile(file, '{\n  "question": "Why?",\n  faults: []\n}');
    const invalid = await experiment("run", file, "--out", out);
    assert.equal(invalid.code, 2);
    assert.match(invalid.stderr, /mine\.JSON must be JSON, but it is invalid at line 3/);
  });
});

Deno.test("experiment rejects invalid input and says what is allowed", async () => {
  await withDirectory(async (dir) => {
    const out = ["--out", join(dir, "never")];
    const wrong: [string[], RegExp][] = [
      [["run", "figure-8", ...out], /unknown experiment 'figure-8': there are table-1/],
      [["run", "pbs-table", "--engine", "live", ...out], /no engine 'live': it has model/],
      [["run", "pbs-exponential", "--set", "r=4", ...out], /'r' must be at most N, 3: it is 4/],
      [
        ["run", "pbs-table", "--set", "profiles=LNKD-TAPE", ...out],
        /'profiles' must be a latency spec/,
      ],
      [["run", "pbs-table", "--set", "trials", ...out], /name=value/],
      [["run", "pbs-table", "--shard", "3/2", ...out], /i from 1 to n/],
      [["run", "pbs-table", "--out", ""], /must be the name of a directory/],
      [["merge", dir, ...out], /contains no run/],
    ];
    for (const [args, message] of wrong) {
      const { code, stderr } = await experiment(...args);
      assert.equal(code, 2, `${args.join(" ")}: ${stderr}`);
      assert.match(stderr, message);
    }
    assert.deepEqual([...Deno.readDirSync(dir)], []);
  });
});

Deno.test("experiment run stops at Ctrl-C, keeps its points and says how to continue", async () => {
  await withDirectory(async (dir) => {
    const out = join(dir, "run");
    // One point is quick; the other would take forever.
    const args = ["run", "-A", "cli/experiment.ts", "run", "load-balance", "--workers", "1"];
    const sets = ["tokens=2,1024", "rings=100000", "strategies=equal-partitions", "nodes=4", "n=1"];
    const child = new Deno.Command(Deno.execPath(), {
      args: [...args, ...sets.flatMap((set) => ["--set", set]), "--out", out],
      cwd: PROJECT,
      stdout: "null",
      stderr: "piped",
    }).spawn();
    const points = join(out, "points.jsonl");
    const linesNow = async () => {
      try {
        return (await Deno.readTextFile(points)).split("\n").length - 1;
      } catch (error) {
        if (error instanceof Deno.errors.NotFound) return 0;
        throw error;
      }
    };
    await until("a point is kept", async () => await linesNow() >= 2);
    child.kill("SIGINT");
    const { code, stderr } = await child.output();
    assert.equal(code, 130);
    assert.match(new TextDecoder().decode(stderr), /1 of 2 points are kept/);
    const result = await resultIn(out);
    assert.deepEqual(result.environment.points, { done: 1, total: 2 });
    assert.deepEqual(result.checks, []);
    assert.equal(result.rows.length, 1);
  });
});

Deno.test("experiment run on the live engine measures real processes and leaves none behind", async () => {
  await withDirectory(async (dir) => {
    const out = join(dir, "run");
    const sets = ["nodes=4", "quorums=3/1/2", "operations=60", "concurrency=4", "latency=2"];
    sets.push("liveScale=1", "warmUp=20");
    const { code, stderr } = await experiment(
      ...["run", "table-1", "--engine", "live", ...sets.flatMap((set) => ["--set", set])],
      ...["--out", out],
    );
    // The check against the model compares times, so it may fail on a busy machine.
    assert.ok(code === 0 || code === 1, stderr);
    const { rows } = await resultIn(out);
    assert.deepEqual(rows.map(({ operation, operations }) => [operation, operations]), [
      ["get", 60],
      ["put", 60],
    ]);
    // A put at W=2 waits for the round trip to one replica, which takes 4 ms. A get at R=1 waits
    // only if it is forwarded.
    assert.ok(rows.every(({ mean }) => typeof mean === "number" && mean > 0));
    assert.ok((rows[1]?.mean as number) >= 4);
  });
});

Deno.test("experiment run reads a curve from a file, and keeps its points", async () => {
  await withDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "day.csv"), "time,load\n00:00,1\n12:00,8\n24:00,1\n");
    const settings = ["curve=day.csv", "patterns=zipfian", "peakRequests=100", "nodes=4"];
    const args = settings.flatMap((setting) => ["--set", setting]);
    const { code, stderr } = await experimentIn(
      dir,
      "run",
      "load-imbalance",
      ...args,
      "--out",
      "a",
    );
    assert.equal(code, 0, stderr);
    assert.equal((await resultIn(join(dir, "a"))).parameters.curve, "0:1,43200:8,86400:1");
  });
});

Deno.test("experiment run says if forwards took no time, and names all=", async () => {
  await withDirectory(async (dir) => {
    const output = async (latency: string) => {
      const sets = ["quorums=1/1/1", "operations=200", "failures=none", `latency=${latency}`];
      const flags = [...sets.flatMap((set) => ["--set", set]), "--fresh", "--out", dir];
      return (await experiment("run", "session-anomalies", ...flags)).stdout;
    };
    assert.match(await output("5"), /forwarded request took no time.* all=/);
    assert.match(await output("all=5"), /^(?!.*took no time).*checks passed/s);
  });
});
