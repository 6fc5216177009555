/**
 * Tests the exit code by which a supervisor can tell a temporary failure to start from a wrong
 * configuration.
 */
import { equal, match, ok } from "node:assert/strict";
import { deployFile, linesAfter, unitLaunch } from "../../tests/deploy/deploy_files.ts";
import { inDirectory, refusal, start } from "./node_under_test.ts";

inDirectory.test("the systemd unit retries what may pass, and no wrong configuration", async (directory) => {
  const { command } = unitLaunch("n1");
  const retry = command.slice(command.indexOf("--retry-exit-code"));
  const unit = deployFile("systemd/dynamo.service");
  const final = linesAfter("RestartPreventExitStatus=", unit).map(Number);
  const expect = async (isRetried: boolean, args: string[], why: RegExp) => {
    const { code, stderr } = await refusal(directory, ["--port=0", ...retry, ...args]);
    match(stderr, why);
    ok(code !== 0 && final.includes(code) !== isRetried, `exit code ${code}: ${stderr}`);
  };
  const node = await start(directory, ["--id=n1", "--port=0"]);
  try {
    const taken = ["--kv=:memory:", `--port=${new URL(node.ready.url).port}`];
    await expect(true, taken, /the port is taken/);
    await expect(true, [], /Another process has/);
    equal((await refusal(directory, taken)).code, 2);
  } finally {
    await node.end("SIGINT");
  }
  await expect(false, ["--id=n2"], /n1/);
  await expect(false, ["--prot=1"], /--prot/);
  await expect(false, [`--secret-file=${directory}/absent`], /Cannot read/);
  await expect(false, [`--kv=${directory}/node.sqlite3/below-a-file`], /Cannot open/);
});
