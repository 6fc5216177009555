import assert from "node:assert/strict";
import { definitionWarnings } from "../../experiments/questions/definition.ts";
import { formatScenario, parseScenario, parseScenarioText } from "./scenario.ts";
import { describeUnused, unusedSettings } from "./unused_settings.ts";

const warnings = (input: unknown) => unusedSettings(parseScenario(input)).map(describeUnused);

Deno.test("a setting without effect is named with the setting that turns it off", () => {
  assert.deepEqual(warnings({ config: { phiThreshold: 3 } }), [
    "config.phiThreshold has no effect, because gossipIntervalMs is 0",
  ]);
  assert.deepEqual(warnings({ config: { phiThreshold: 3, gossipIntervalMs: 100 } }), []);
  const config = { hintedHandoff: true };
  assert.match(warnings({ config }).join(), /hintedHandoff .* sloppy is false/);
  assert.deepEqual(warnings({ config, workload: { options: [{ sloppy: true }] } }), []);
  const faults = [{ kind: "restart", node: "n1", atMs: 200 }];
  assert.match(warnings({ durationMs: 100, faults }).join(), /^faults\[0\] .* after durationMs/);
});

Deno.test("a change of members is named if gossip is off, which refuses it", () => {
  const faults = [{ kind: "restart", node: "n1", atMs: 5 }, { kind: "leave", node: "n2", atMs: 9 }];
  assert.deepEqual(warnings({ faults }), [
    "faults[1] has no effect on the members, because gossipIntervalMs is 0",
  ]);
  assert.deepEqual(warnings({ faults, config: { gossipIntervalMs: 100 } }), []);
});

Deno.test("a repair without anti-entropy is named, and a hold of a node's call to itself", () => {
  const hold = { kind: "hold", node: "n1", atMs: 5, forMs: 5, what: "replica.put" };
  const faults = [{ kind: "repair", node: "n1", atMs: 5 }, { ...hold, peer: "n1" }, hold];
  assert.deepEqual(warnings({ faults }), [
    "faults[0] has no effect, because antiEntropyIntervalMs is 0",
    "faults[1] has no effect, because n1 does not call itself",
  ]);
});

Deno.test("a contextOf is named if no earlier operation on its key begins then", () => {
  const put = { atUs: 10, client: 0, act: "put", key: "k", node: "n1" };
  const warningsOf = (more) => {
    const operations = [put, { ...put, atUs: 9_000, act: "delete", ...more }];
    return warnings({ workload: { kind: "script", operations } }).join();
  };
  assert.equal(warningsOf({ contextOf: 10 }), "");
  for (const more of [{ contextOf: 11 }, { contextOf: 10, key: "j" }, { contextOf: 9_000 }]) {
    assert.match(warningsOf(more), /^workload.operations\[1\].contextOf .* sends no context$/);
  }
  for (const act of ["put", "delete-blind", "update", "get"]) {
    assert.match(
      warningsOf({ act, contextOf: 10 }),
      /contextOf .* only put-with-context and delete/,
    );
  }
});

Deno.test("the defaults in a saved scenario get no warning", () => {
  const saved = formatScenario(
    parseScenario({ nodes: 70, config: { partitioning: "random-tokens" } }),
  );
  assert.deepEqual(unusedSettings(parseScenarioText(saved)), []);
});

Deno.test("an experiment is warned of a setting that has no effect at any point", () => {
  const varying = (vary: unknown) => definitionWarnings({ question: "Why?", vary });
  const thresholds = { "cluster.config.phiThreshold": [8, 2] };
  assert.deepEqual(varying(thresholds), [
    "cluster.config.phiThreshold has no effect, because gossipIntervalMs is 0",
  ]);
  assert.deepEqual(varying({ ...thresholds, "cluster.config.gossipIntervalMs": [0, 100] }), []);
});

Deno.test("a latency that forwards do not have is named, with all=, where requests are forwarded", () => {
  const network = { latency: "250" };
  assert.match(warnings({ network }).join(), /^network.latency .* on forwarded requests.* all=/);
  for (const latency of ["all=250", "250;other=0", "0"]) {
    assert.deepEqual(warnings({ network: { latency } }), [], latency);
  }
  assert.deepEqual(warnings({ network, nodes: 3 }), []);
  const asking = (node) => {
    const operations = [{ atUs: 0, client: 0, act: "get", key: "k", node }];
    return warnings({ network, nodes: 4, workload: { kind: "script", operations } }).length;
  };
  assert.deepEqual(["n1", "n2", "n3", "n4"].map(asking).sort(), [0, 0, 0, 1]);
  assert.deepEqual(warnings({ network, workload: { routing: "primaries" } }), []);
});

Deno.test("a listing is never forwarded, so it gets no warning about forwards", () => {
  const atEachNode = (act: string) => {
    const operations = ["n1", "n2", "n3", "n4"]
      .map((node) => ({ atUs: 0, client: 0, act, key: "k", node }));
    const network = { latency: "W=1;A=1;R=1;S=1" };
    return warnings({ nodes: 4, network, workload: { kind: "script", operations } });
  };
  assert.match(atEachNode("get").join(), /forwarded requests/);
  assert.deepEqual(atEachNode("list"), []);
});

Deno.test("an experiment is warned that its figures leave listings out", () => {
  const operations = [{ atUs: 0, client: 0, act: "list", node: "n1" }];
  const definition = { question: "Why?", workload: { kind: "script", operations } };
  assert.match(definitionWarnings(definition).join(), /figures leave out .* listings/);
});

Deno.test("a varied weight without the others is named", () => {
  const file = { question: "Why?", vary: { "workload.acts.get": [10, 90] } };
  assert.match(definitionWarnings(file).join(), /acts.get has no effect/);
  assert.deepEqual(definitionWarnings({ ...file, workload: { acts: { put: 10 } } }), []);
});
