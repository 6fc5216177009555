/** Tests that the API's schemas agree with the parts of a node that do not use them. */
import { deepEqual, doesNotThrow, equal, throws } from "node:assert/strict";
import { isNodeStatus } from "../../lib/node_api/status.ts";
import { readLinkFaults } from "../faults/link_faults.ts";
import { JSON_SCHEMAS } from "./json_schemas.ts";
import { onNode } from "./rest_under_test.ts";

interface Field {
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
}

const SAMPLES: Record<string, unknown> = {
  from: ["n1"],
  to: ["n2"],
  legs: ["W"],
  groups: [["n1"], ["n2"]],
  latency: "1",
};

Deno.test("the scenario's reader takes link faults within the described bounds, and no others", () => {
  const read = (fault: object) => readLinkFaults([fault], ["n1", "n2"]);
  const kinds = JSON_SCHEMAS["LinkFault"]?.oneOf as { properties: Record<string, Field> }[];
  for (const { properties } of kinds) {
    const fields = Object.entries(properties);
    const at = (bound: "minimum" | "maximum") =>
      Object.fromEntries(
        fields.map(([name, field]) => [name, SAMPLES[name] ?? field.enum?.[0] ?? field[bound]]),
      );
    deepEqual(read(at("minimum")), [at("minimum")]);
    doesNotThrow(() => read(at("maximum")));
    for (const [name, { minimum, maximum }] of fields) {
      if (minimum !== undefined) throws(() => read({ ...at("maximum"), [name]: minimum - 1 }));
      if (maximum !== undefined) throws(() => read({ ...at("maximum"), [name]: maximum + 1 }));
    }
  }
});

onNode.test("the status of this or a newer node is recognised as one", async ({ send }) => {
  const status = await (await send("/status")).json();
  const newer = { ...status, more: 1, recovery: { ...status.recovery, status: "later" } };
  for (const each of [status, newer]) equal(isNodeStatus(each), true);
  for (const other of [null, "ok", { status: "alive" }, { ...status, members: [{ id: "n1" }] }]) {
    equal(isNodeStatus(other), false);
  }
});
