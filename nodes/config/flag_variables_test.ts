/** A node's flags from the environment. */
import { deepEqual, equal, throws } from "node:assert/strict";
import { argumentsFromVariables, namingVariables } from "./flag_variables.ts";
import { OPTIONS, readFlags } from "./flags.ts";

const PEERS = "n1=http://127.0.0.1:1,n2=http://127.0.0.1:2";

function flagsOf(line: string, variables: Record<string, string>) {
  const args = line.split(" ").filter(Boolean);
  const taken = argumentsFromVariables(args, (name) => variables[name]);
  try {
    return readFlags([...taken.args, ...args]);
  } catch (error) {
    throw new Error(namingVariables((error as Error).message, taken.options));
  }
}

Deno.test("every flag has a variable, but --help and --child", () => {
  const { options } = argumentsFromVariables([], () => "1");
  deepEqual(Object.keys(OPTIONS).filter((option) => !options.includes(option)), ["help", "child"]);
});

Deno.test("variables mean what their flags do, and flags win", () => {
  const cases: [string, Record<string, string>, string][] = [
    ["", { DYNAMO_ID: "n2", DYNAMO_PEERS: PEERS }, `--id n2 --peers ${PEERS}`],
    ["", { DYNAMO_SECRET_FILE: "f", DYNAMO_KV: "k", DYNAMO_ZONE: "" }, "--secret-file f --kv k"],
    ["", { DYNAMO_TIMEOUT_MS: "3s", DYNAMO_NAME: "shop" }, "--timeout-ms 3000 --cluster shop"],
    ["", { DYNAMO_SLOPPY: "false", DYNAMO_NO_READ_REPAIR: "0" }, "--strict --read-repair"],
    ["", { DYNAMO_ALLOW_FAULTS: "TRUE", DYNAMO_NO_ADMIT: "false" }, "--allow-faults"],
    [
      "",
      { DYNAMO_ALLOW_ORIGIN: "http://a, http://b" },
      "--allow-origin http://a --allow-origin http://b",
    ],
    ["", { DYNAMO_PORT: "tcp://127.0.0.1:9101", DYNAMO_SERVICE_PORT: "9101" }, ""],
    ["--port 2", { DYNAMO_PORT: "bad" }, "--port 2"],
    ["--sloppy false", { DYNAMO_SLOPPY: "true" }, "--strict"],
    ["--read-repair=true", { DYNAMO_NO_READ_REPAIR: "true" }, "--read-repair"],
    ["--join http://a", { DYNAMO_PEERS: PEERS }, "--join http://a"],
    ["--child", { DYNAMO_ID: "n2", DYNAMO_N: "bad" }, "--child"],
  ];
  for (const [line, variables, same] of cases) {
    deepEqual(flagsOf(line, variables), flagsOf(same, {}), JSON.stringify(variables));
  }
});

Deno.test("an error names the variable that has the wrong value", () => {
  throws(() => flagsOf("", { DYNAMO_PORT: "x" }), /: DYNAMO_PORT must be a whole number/);
  throws(() => flagsOf("", { DYNAMO_SLOPPY: "x" }), /: DYNAMO_SLOPPY must be true, false/);
  throws(() => flagsOf("", { DYNAMO_PEERS: PEERS }), /: DYNAMO_PEERS needs --id/);
  throws(() => flagsOf("--port x", { DYNAMO_PORT: "1" }), /: --port must be/);
  equal(
    namingVariables("phiThreshold must be…", ["phi-threshold"]),
    "DYNAMO_PHI_THRESHOLD must be…",
  );
  equal(namingVariables("--kv-token-file, --kv", ["kv"]), "--kv-token-file, DYNAMO_KV");
});
