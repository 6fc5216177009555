/** A scenario whose operations are listed one by one, so that a single one can be changed. */
import type { Operation } from "../workload/history.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import type { Scenario } from "./scenario.ts";

/** The scenario with the operations of its run as a script. */
export function withScript(scenario: Scenario, operations: readonly Operation[]): Scenario {
  // The history does not have all that such operations say.
  const saysMore = (each: ScriptedOperation) =>
    (each.waitMs ?? each.value ?? each.valueBase64 ?? each.putsAnyway) !== undefined;
  if (operationsOf(scenario).some(saysMore)) return scenario;
  const { clients, valueBytes, graceMs, zone, sharedContexts } = scenario.workload;
  const optional = { ...zone !== undefined && { zone }, ...sharedContexts && { sharedContexts } };
  // Of a get that has failed over, only the last attempt has a put after it.
  const repeated = new Set(operations.map(({ repeats }) => repeats));
  const putsAnyway = ({ act, id }: Operation): boolean =>
    "coreWorkload" in scenario.workload && act === "update" && !repeated.has(id);
  const script = operations
    // The get of an update makes its put follow.
    .filter((each) => !each.healing && !(each.act === "update" && each.kind === "put"))
    .map((each) => ({
      ...scriptedOperation(each),
      ...putsAnyway(each) && { putsAnyway: true as const },
    }));
  return {
    ...scenario,
    workload: { kind: "script", clients, valueBytes, graceMs, ...optional, operations: script },
  };
}

/** The operations that the scenario lists; a mixed workload draws its own. */
export function operationsOf({ workload }: Scenario): readonly ScriptedOperation[] {
  return workload.kind === "script" ? workload.operations : [];
}

function scriptedOperation(
  { startedAt, client, act, key, page, node, options, item, removes, merge }: Operation,
): ScriptedOperation {
  const { r, w, pr, pw, sloppy, timeoutMs } = options;
  return {
    atUs: startedAt,
    client,
    act,
    key,
    ...(page === undefined ? {} : { page }),
    node,
    options: { r, w, pr, pw, sloppy, timeoutMs },
    ...(item === undefined ? {} : { item }),
    ...(removes === undefined ? {} : { removes }),
    ...(merge === undefined ? {} : { merge }),
  };
}
