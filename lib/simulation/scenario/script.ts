/**
 * Converts a scenario's workload to a *script*, which lists the operations one by one, so that a
 * single one can be changed.
 */
import type { Operation } from "../workload/history.ts";
import type { ScriptedOperation } from "../workload/workload_plan.ts";
import type { Scenario } from "./scenario.ts";

/** Returns the scenario with its workload replaced by a script of these operations from its run. */
export function withScript(scenario: Scenario, operations: readonly Operation[]): Scenario {
  // A script with any of these fields is kept as it is, because the history does not record them.
  const hasUnrecordedFields = (each: ScriptedOperation) =>
    [each.waitMs, each.value, each.valueBase64, each.putsAnyway].some((field) =>
      field !== undefined
    );
  if (operationsOf(scenario).some(hasUnrecordedFields)) return scenario;
  const { clients, valueBytes, graceMs, zone, sharedContexts } = scenario.workload;
  const optional = { ...zone !== undefined && { zone }, ...sharedContexts && { sharedContexts } };
  // If an update's get has failed over, only its last attempt is followed by the put.
  const repeated = new Set(operations.map(({ repeats }) => repeats));
  const putsAnyway = ({ act, id }: Operation): boolean =>
    "coreWorkload" in scenario.workload && act === "update" && !repeated.has(id);
  const script = operations
    // The put of an update is not listed, because its get sends it again.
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

/**
 * Returns the operations that the scenario's script lists. A mixed workload has none, because it
 * draws its operations at random.
 */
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
