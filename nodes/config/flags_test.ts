/** Tests how a node reads its flags from the command line and the environment. */
import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { CONFIG_SETTINGS } from "../../lib/config/cluster_settings.ts";
import { clusterConfig } from "../../lib/dynamo/types/config.ts";
import { nodeHelp, OPTIONS } from "./flag_table.ts";
import { parseFlags } from "./flags.ts";
import { givenFlags, namingSources } from "./given_flags.ts";

const PEERS = "n1=http://127.0.0.1:1,n2=http://127.0.0.1:2";

/** Parses a command line and variables. Errors have the messages that a node would print. */
function flagsOf(line: string, variables: Record<string, string> = {}) {
  const given = givenFlags(line.split(" ").filter(Boolean), (name) => variables[name]);
  try {
    const flags = parseFlags(given);
    clusterConfig(flags.config);
    return flags;
  } catch (error) {
    throw new Error(namingSources((error as Error).message, given));
  }
}

const variableOf = (name: string) => `DYNAMO_${name.toUpperCase().replaceAll("-", "_")}`;

Deno.test("every flag has a variable, but --child and --help", () => {
  const without = OPTIONS.map((option) => option.name()).filter((name) =>
    givenFlags([], (variable) => variable === variableOf(name) ? "1" : undefined).size === 0
  );
  deepEqual(without, ["child", "help"]);
});

Deno.test("every time takes a unit, as a flag and as a variable", () => {
  const times = OPTIONS.map((option) => option.name()).filter((name) => name.endsWith("-ms"));
  ok(times.includes("drain-ms") && times.includes("timeout-ms"));
  for (const name of times) {
    const plain = flagsOf(`--${name} 2500`);
    deepEqual(flagsOf(`--${name} 2.5s`), plain, name);
    deepEqual(flagsOf("", { [variableOf(name)]: "2.5 s" }), plain, name);
  }
  throws(() => flagsOf("--drain-ms 5h"), /--drain-ms '5h' is invalid.* 600000\. The unit is ms/);
});

Deno.test("every wrong value is refused with its flag or variable, and the given text", () => {
  const checked = OPTIONS.filter((option) => option.required && option.parseArg);
  ok(checked.length > 40);
  for (const name of checked.map((option) => option.name())) {
    const naming = (source: string) => new RegExp(`: ${source} .*'file:\\?'`);
    throws(() => flagsOf(`--${name} file:?`), naming(`--${name}`));
    throws(() => flagsOf("", { [variableOf(name)]: "file:?" }), naming(variableOf(name)));
  }
  throws(() => flagsOf("--name a/b"), /: --name 'a\/b' is invalid/);
  throws(() => flagsOf("--r 9"), /: --r must be .* 1 to 3: current value is '9'/);
  throws(() => flagsOf("--tombstone-grace-ms 1s"), /: --tombstone-grace-ms must be .* '1s'/);
});

Deno.test("a misspelt flag gets a suggestion, and a flag is not taken for a value", () => {
  throws(() => flagsOf("--secret-fil x"), /'--secret-fil' \(Did you mean --secret-file\?\)/);
  throws(() => flagsOf("--seed --allow-faults"), /--seed needs a value, but '--allow-faults'/);
  equal(flagsOf("--seed=--allow-faults").seed, "--allow-faults");
});

Deno.test("the last value of a flag wins, but two names of one flag must agree", () => {
  equal(flagsOf("--port x --port 2").port, 2);
  deepEqual(flagsOf("--sloppy false --strict").config, { sloppy: false });
  throws(() => flagsOf("--sloppy --strict"), /--sloppy and --strict contradict each other/);
});

Deno.test("the help has the meaning of every setting", () => {
  const help = nodeHelp().replaceAll(/\s+/g, " ");
  for (const { about } of CONFIG_SETTINGS) ok(help.includes(about), about);
  match(help, /--n <count> [^(]*\(default: 3 with --peers, otherwise 1\)/);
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
  throws(() => flagsOf("", { DYNAMO_SLOPPY: "x" }), /: DYNAMO_SLOPPY 'x' .* must be true, false/);
  throws(() => flagsOf("", { DYNAMO_PEERS: PEERS }), /: DYNAMO_PEERS needs --id/);
  throws(() => flagsOf("--port x", { DYNAMO_PORT: "1" }), /: --port 'x' is invalid/);
  throws(() => flagsOf("", { DYNAMO_PHI_THRESHOLD: "0" }), /: DYNAMO_PHI_THRESHOLD must be above/);
  const given = givenFlags([], (name) => name === "DYNAMO_KV" ? "db" : undefined);
  equal(namingSources("--kv-token-file, --kv", given), "--kv-token-file, DYNAMO_KV");
});

Deno.test("--peers is read as people type a list", () => {
  const [one, two] = PEERS.split(",");
  const typed = [
    `${one},${two},`,
    `${one}\n${two}\n`,
    `\r\n  ${one},\r\n  ${two},\r\n`,
    `${one}, \\\n  ${two}`,
    `${one} ${two}`,
    `${one}; ${two}`,
    `# the founders\n${one} # first\n${two.replace("=", " = ")}`,
  ];
  const peersOf = (text: string) => parseFlags(givenFlags(["--id", "n1", "--peers", text])).peers;
  for (const text of typed) deepEqual(peersOf(text), peersOf(PEERS), text);
  throws(() => peersOf(","), /must be a list of ID=URL/);
  throws(() => peersOf(`"${PEERS}"`), /is not, as it has a quote/);
  throws(() => peersOf(`${one},n2=http://b"`), /is not, as it has a quote/);
});

Deno.test("variables with CRLF are clean, and a flag's error names the carriage return", () => {
  const variables = {
    DYNAMO_ID: "n1",
    DYNAMO_PEERS: PEERS,
    DYNAMO_SLOPPY: "false",
    DYNAMO_ZONE: "",
    DYNAMO_KV: "db",
    DYNAMO_ALLOW_ORIGIN: "http://a,\nhttp://b,",
  };
  const saved = Object.entries(variables).map(([name, value]) => [name, `${value}\r`]);
  deepEqual(flagsOf("", Object.fromEntries(saved)), flagsOf("", variables));
  throws(() => flagsOf("--id n1\r"), /--id 'n1\\r' is invalid.* is a carriage return/);
});

Deno.test("DYNAMO_URL must agree with the node's entry in --peers, but --url need not", () => {
  const line = `--id n1 --peers ${PEERS}`;
  throws(
    () => flagsOf(line, { DYNAMO_URL: "http://127.0.0.1:2" }),
    /DYNAMO_URL is http:\/\/127.0.0.1:2, but --peers lists 'n1' at http:\/\/127.0.0.1:1/,
  );
  deepEqual(flagsOf(line, { DYNAMO_URL: "http://127.0.0.1:1/" }), flagsOf(line));
  equal(flagsOf(`${line} --url http://a`, { DYNAMO_URL: "http://b" }).url, "http://a");
  equal(flagsOf(`--id n3 --peers ${PEERS}`, { DYNAMO_URL: "http://c" }).url, "http://c");
});
