import { deepEqual, equal, match } from "node:assert/strict";
import { givenFlags } from "./given_flags.ts";
import { reportVariables } from "./variables.ts";

function reportOf(variables: Record<string, string>, ...args: string[]) {
  return reportVariables(givenFlags(args, (name) => variables[name]), variables);
}

Deno.test("an unknown variable gets a warning with the name that was meant", () => {
  const meant = {
    DYNAMO_PEER: "DYNAMO_PEERS",
    DYNAMO_TOKEN_FILE: "DYNAMO_KV_TOKEN_FILE",
    DYNAMO_TOKEN: "DYNAMO_KV_TOKEN",
    DYNAMO_READ_FAN_OUT: "DYNAMO_READ_FANOUT",
    DYNAMO_SECRETFILE: "DYNAMO_SECRET_FILE",
    DYNAMO_TIMEOUT: "DYNAMO_TIMEOUT_MS",
    DYNAMO_NODE_ID: "DYNAMO_ID",
    DYNAMO_CERT_FILE: "DYNAMO_CERT",
    DYNAMO_HTTP_PORT: "DYNAMO_PORT",
    dynamo_zone: "DYNAMO_ZONE",
    "\uFEFFDYNAMO_ID": "DYNAMO_ID",
  };
  for (const [name, known] of Object.entries(meant)) {
    const text = `the variable ${name} is unknown and has no effect: did you mean ${known}?`;
    deepEqual(reportOf({ [name]: "private" }).warnings, [{ code: "unknown-variable", text }]);
  }
  match(reportOf({ DYNAMO_TABLE: "x" }).warnings[0].text, /no effect; each variable is named/);
});

Deno.test("service links, empty variables and those of other programs get no mention", () => {
  const links = ["DYNAMO", "DYNAMO_PEERS", "DYNAMO_MY_APP"].flatMap((service) => [
    [`${service}_SERVICE_HOST`, "127.0.0.1"],
    [`${service}_SERVICE_PORT`, "7000"],
    [`${service}_SERVICE_PORT_HTTP_API`, "7000"],
    [`${service}_PORT`, "tcp://127.0.0.1:7000"],
    [`${service}_PORT_53_UDP`, "udp://127.0.0.1:53"],
    ...["ADDR", "PORT", "PROTO"].map((part) => [`${service}_PORT_7000_TCP_${part}`, "x"]),
  ]);
  const others = { DYNAMO_PEER: "", DYNAMO_FREE_PORTS_SHARE: "1/2", DYNAMODB_URL: "x" };
  const nothing = { summary: null, warnings: [] };
  deepEqual(reportOf({ ...Object.fromEntries(links), ...others }), nothing);
  deepEqual(reportOf({ DYNAMO_NODES: "http://a,http://b" }), nothing);
  deepEqual(reportOf({ DYNAMO_PEER: "x", DYNAMO_ID: "n2" }, "--child"), nothing);
});

Deno.test("the summary names the variables that were taken, and those that were overridden", () => {
  const variables = {
    DYNAMO_ID: "n2",
    DYNAMO_NAME: "shop",
    DYNAMO_PORT: "1",
    DYNAMO_PEERS: "n2=http://a",
    DYNAMO_SECRET: "private",
    DYNAMO_SECRET_FILE: "secret",
    DYNAMO_KV_TOKEN: "private",
  };
  equal(
    reportOf(variables, "--port", "2", "--join", "http://a").summary,
    "variables taken: DYNAMO_ID, DYNAMO_KV_TOKEN, DYNAMO_NAME, DYNAMO_SECRET_FILE; " +
      "overridden: DYNAMO_PEERS, DYNAMO_PORT, DYNAMO_SECRET",
  );
});
