/**
 * Checks a node's metrics and the alert rules with Prometheus' `promtool`, which must be installed.
 */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { withNode } from "../../nodes/rest/rest_under_test.ts";
import { withCluster } from "../support/live_cluster.ts";
import { hasProgram, RULES, RULES_DIRECTORY, RULES_TEXT } from "./prometheus_rules.ts";

const ignore = !hasProgram("promtool");

async function promtool(args: string[], input = ""): Promise<{ code: number; output: string }> {
  const piped = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
  const child = new Deno.Command("promtool", { args, cwd: RULES_DIRECTORY, ...piped }).spawn();
  await new Blob([input]).stream().pipeTo(child.stdin);
  const { code, stdout, stderr } = await child.output();
  return { code, output: await new Blob([stdout, stderr]).text() };
}

Deno.test("promtool accepts the metrics of a launched node", { ignore }, async () => {
  await withCluster({ nodes: 3 }, async (cluster) => {
    const { url } = cluster.node("n1");
    await (await fetch(`${url}/kv/k`, { method: "PUT", body: "v" })).body?.cancel();
    const text = await (await fetch(`${url}/metrics`)).text();
    deepEqual(await promtool(["check", "metrics"], text), { code: 0, output: "" });
    match(text, /^dynamo_members\{member_status="member",.*\} 3$/m);
    match(text, /^dynamo_ready\{.*\} 1$/m);
    match(text, /^dynamo_build_info\{version="\d.*\} 1$/m);
    match(text, /^process_cpu_seconds_total\{.*\} \d+\.\d+$/m);
    match(text, /^dynamo_storage_commit_duration_seconds_count\{.*\} [1-9]/m);
  });
});

Deno.test("each alert fires, and stays silent, as its cases say", { ignore }, async () => {
  const { code, output } = await promtool(["test", "rules", "alerts_test.yml"]);
  equal(code, 0, output);
  const cases = Deno.readTextFileSync(`${RULES_DIRECTORY}alerts_test.yml`);
  for (const { name } of RULES) {
    const ofRule = cases.split(/alertname: /).filter((each) =>
      new RegExp(`^${name}\\b`).test(each)
    );
    deepEqual(new Set(ofRule.map((each) => each.includes("exp_alerts: []"))).size, 2, name);
  }
});

Deno.test("a node has each metric that the alerts and the manual name", async () => {
  const manual = Deno.readTextFileSync(new URL("../../docs/monitoring.md", import.meta.url));
  const names = `${RULES_TEXT}${manual}`.match(/\b(dynamo|process)_\w+/g) ?? [];
  ok(names.length > 20);
  await withNode(async ({ send }) => {
    const text = await (await send("/metrics")).text();
    const isMissing = (name: string) =>
      !text.includes(`\n${name}{`) && !text.includes(`# TYPE ${name} `) &&
      (Deno.build.os === "linux" || !name.endsWith("_fds"));
    deepEqual(names.filter(isMissing), []);
  }, { others: ["n2"] });
});
