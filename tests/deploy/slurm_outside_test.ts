/** `deploy/batch/sweep.sbatch` on a real Slurm. Needs root, and Debian's slurm-wlm, munge and iproute2. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { withDirectory } from "../support/live_cluster.ts";
import { PROJECT } from "../support/sources.ts";

const NAMESPACES = ["--net", "--uts", "--pid", "--mount-proc", "--fork", "--kill-child"];
const DEADLINE_MS = 240_000;

const DYNAMO = `#!/bin/sh
exec "$DENO" run -A --cached-only --config "$PROJECT/deno.json" "$PROJECT/cli/dynamo.ts" "$@"
`;

const SWEEPS = `
set -eux
trap 'tail slurm-*.out >&2' EXIT
script=$PROJECT/deploy/batch/sweep.sbatch
experiment="experiment run sibling-explosion --seed 5"
fuzz="fuzz --from 40 --seeds 7"

sbatch --wait --array=0-1 "$script" experiment $experiment
rm -r experiment/1
sbatch --wait --array=1 "$script" experiment $experiment
dynamo experiment merge experiment/* --out merged
dynamo $experiment --out whole

sbatch --wait --array=5-11:3 "$script" fuzz $fuzz
rm -r fuzz/5 fuzz/11
sbatch --wait --array=5,11 "$script" fuzz $fuzz
sbatch --wait --array=8 "$script" fuzz $fuzz
dynamo fuzz merge fuzz/* --json >merged.json
dynamo $fuzz --json >whole.json

sbatch --wait --array=1,2,5 --output=gaps.out --open-mode=append "$script" gaps $fuzz ||
  echo $? >gaps.code
`;

Deno.test("Slurm: sweeps with repeated tasks equal unsharded ones, and gaps are refused", () =>
  withDirectory(async (dir) => {
    await Deno.writeTextFile(join(dir, "dynamo"), DYNAMO, { mode: 0o755 });
    const slurm = join(PROJECT, "tests/deploy/one_machine_slurm.sh");
    const child = new Deno.Command("unshare", {
      args: [...NAMESPACES, "sh", slurm, "sh", "-c", SWEEPS],
      cwd: dir,
      env: { PROJECT, DENO: Deno.execPath(), PATH: `${dir}:${Deno.env.get("PATH")}:/usr/sbin` },
      stdout: "null",
      stderr: "piped",
    }).spawn();
    const timer = setTimeout(() => child.kill("SIGKILL"), DEADLINE_MS);
    const { code, stderr } = await child.output().finally(() => clearTimeout(timer));
    assert.equal(code, 0, `This test needs root and Slurm.\n${new TextDecoder().decode(stderr)}`);

    const text = (path: string) => Deno.readTextFileSync(join(dir, path));
    const without = (path: string, ...times: string[]) =>
      JSON.parse(text(path), (name, value) => times.includes(name) ? undefined : value);
    const result = (path: string) => without(`${path}/result.json`, "startedAt", "durationMs");
    assert.equal(result("experiment/1").environment.shard, "2/2");
    assert.ok(result("whole").checks.length > 0);
    assert.deepEqual(result("merged"), result("whole"));

    const summary = (path: string) => without(path, "realMs", "seedsPerSecond");
    assert.equal(summary("fuzz/8/shard-2-of-3.json").summary.seeds, 2);
    assert.equal(summary("whole.json").seeds, 7);
    assert.deepEqual(summary("merged.json"), summary("whole.json"));

    assert.equal(text("gaps.code"), "2\n");
    assert.equal(text("gaps.out").match(/3 tasks from 1 to 5, with gaps/g)?.length, 3);
  }));
