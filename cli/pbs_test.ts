/** Tests `deno task pbs` as users run it. */
import assert from "node:assert/strict";
import { runOwn } from "../tests/support/programs.ts";

const pbs = (...args: string[]) => runOwn("cli/pbs.ts", args);

Deno.test("pbs --json: the requested figures, the same with any number of workers", async () => {
  const args = ["--profile", "LNKD-DISK", "--n", "3", "--r", "1", "--w", "1"];
  const run = async (workers: string) => {
    const { code, out, err } = await pbs(
      ...[...args, "--trials", "200000", "--seed", "7", "--workers", workers, "--json"],
    );
    assert.equal(code, 0, err);
    return JSON.parse(out);
  };
  const report = await run("1");
  assert.deepEqual(
    [report.profile, report.n, report.r, report.w, report.trials, report.seed],
    ["LNKD-DISK", 3, 1, 1, 200_000, 7],
  );
  assert.ok(Math.abs(report.readP999 - 0.66) < 0.02);
  assert.ok(Math.abs(report.writeP999 - 10.99) < 0.7);
  assert.ok(report.tVisibility999 > 40 && report.tVisibility999 < 65);
  assert.deepEqual(report.pConsistent[0].t, 0);
  assert.ok(Math.abs(report.pConsistent[0].p - 0.439) < 0.01);
  assert.deepEqual(await run("2"), report);
});

Deno.test("pbs: prints text, with a ranking when there is a target", async () => {
  const { code, out } = await pbs(
    ...["--latency", "exp(1)", "--trials", "20000", "--consistent", "0.9", "--after-ms", "2"],
  );
  assert.equal(code, 0);
  assert.match(out, /99\.9% of reads see a write that was answered .* ms before/);
  assert.match(out, /meets {2}R {2}W/);
});

Deno.test("pbs: names the next quorum to try when the chosen one misses the target", async () => {
  const last = async (...target: string[]) => {
    const profile = ["--profile", "LNKD-DISK", "--trials", "20000"];
    const { out } = await pbs(...profile, ...target);
    return out.trimEnd().split("\n").at(-1);
  };
  assert.equal(
    await last("--consistent", "0.999", "--after-ms", "5", "--read-ms", "20"),
    "R=1 W=1 misses the target: consistency. Try R=3 W=1, the fastest that meets it.",
  );
  assert.equal(await last("--consistent", "0.9", "--after-ms", "50"), "R=1 W=1 meets the target.");
  assert.match(
    await last("--consistent", "0.9999", "--read-ms", "1", "--write-ms", "30") ?? "",
    /No quorum meets it; R=\d W=\d comes closest and misses (consistency|read latency|write latency)\.$/,
  );
});

Deno.test("pbs --samples: says what it has read, and which flag resolves an ambiguity", async () => {
  const file = await Deno.makeTempFile({ suffix: ".CSV" });
  try {
    await Deno.writeTextFile(file, "near;far\n700;9000\n300;8000\n");
    const unclear = await pbs("--samples", file);
    assert.equal(unclear.code, 2);
    assert.match(unclear.err, /they are near, far\. Choose one with --column/);
    const { out } = await pbs(
      "--samples",
      file,
      "--column",
      "far",
      "--unit",
      "us",
      "--trials",
      "1000",
    );
    assert.match(
      out,
      /^Read 2 latencies from column far in µs: median 8\.5 ms, largest 9 ms, 0 rows/,
    );
    const flags = ["--column", "far", "--times", "round-trip", "--trials", "1000", "--json"];
    assert.match((await pbs("--samples", file, ...flags)).err, /taken as a round trip/);
  } finally {
    await Deno.remove(file);
  }
});

Deno.test("pbs: invalid input exits with 2 and says what is allowed", async () => {
  const empty = await Deno.makeTempFile({ suffix: ".csv" });
  const cases: [string[], RegExp][] = [
    [["--profile", "LNKD-DISK", "--r", "4"], /--r must be from 1 to N, 3: it is 4/],
    [["--profile", "LNKD-DISK", "--w", "9", "--n", "5"], /--w must be from 1 to N, 5: it is 9/],
    [["--profile", "NOPE"], /character 1: unknown name 'NOPE'.*LNKD-SSD, LNKD-DISK, YMMR/],
    [["--latency", "mix(0.5*exp(1)+0.4*2)"], /must add up to 1 within .*: they give 0\.9/],
    [["--latency", "mix(0.5*exp(1)+0.5*2"], /at character 21: expected '\)' to close mix\(/],
    [["--samples", empty], /at line 1: the file is empty/],
    [["--profile", "WAN", "--trials", "0"], /whole number from 1 to 4000000000/],
    [[], /exactly one of --profile, --latency and --samples is needed: 0 are given/],
  ];
  try {
    for (const [args, message] of cases) {
      const { code, out, err } = await pbs(...args);
      assert.equal(code, 2, args.join(" "));
      assert.match(err, message);
      assert.equal(out, "");
    }
  } finally {
    await Deno.remove(empty);
  }
});

Deno.test("pbs: the advice is for this store, unless another coordinator is asked for", async () => {
  const args = [
    "--latency",
    "all=uniform(900,1100)",
    "--consistent",
    "0.999",
    "--trials",
    "20000",
    "--workers",
    "1",
  ];
  const own = await pbs(...args);
  assert.match(own.out, /== Advice for this store.*W=2 survives one lost disk.*\nR=1 W=1 misses/s);
  const proxy = await pbs(...args, "--coordinator", "proxy");
  assert.match(proxy.out, /== Advice for a coordinator that stores no copy.*\nR=1 W=1 meets/s);
  const { pConsistent, advice, quorums, proxyQuorums } = JSON.parse(
    (await pbs(...args, "--json")).out,
  );
  assert.equal(pConsistent[0].p, 1);
  // Right after a write, only a read at the one replica of three that took the write sees it.
  assert.ok(Math.abs(advice.pConsistent[0].p - 1 / 3) < 0.02);
  const meets = (list: { r: number; w: number; meets: boolean }[]) =>
    list.find(({ r, w }) => r + w === 2)?.meets;
  assert.deepEqual([meets(quorums), meets(proxyQuorums)], [false, true]);
});
