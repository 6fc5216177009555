/**
 * Decides which scenarios and faults can run on real processes of one machine, and gives the reason
 * for those that cannot.
 */
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import { FAULTS } from "../../lib/faults/fault_table.ts";
import type { Fault, FaultKind } from "../../lib/faults/faults.ts";
import type { Scenario } from "../../lib/simulation/scenario/scenario.ts";
import { NODES_MAX } from "../../nodes/config/cluster_config_file.ts";

const CLIENTS_MAX = 1_000;

/** A fault that is not possible on real processes. */
export interface SkippedFault {
  /** The fault's index in the scenario's list of faults. */
  readonly index: number;
  readonly kind: FaultKind;
  readonly why: string;
}

/** Returns the scenario's faults that are not possible on real processes. */
export function unsupportedFaults({ faults }: Scenario): SkippedFault[] {
  return faults.flatMap((fault, index) => {
    const why = whyNot(fault);
    return why === null ? [] : [{ index, kind: fault.kind, why }];
  });
}

function whyNot(fault: Fault): string | null {
  if (fault.kind === "kill" && fault.torn > 0) {
    return "the system completes the writes of a killed process, so no write is torn";
  }
  if (fault.kind === "remove" && fault.alive === true) {
    return "a run on processes kills every node that it removes";
  }
  if (fault.kind === "restore" && fault.name !== undefined) {
    return "a run on processes cannot give its nodes --restored";
  }
  return FAULTS[fault.kind].simulatorOnly;
}

/** Returns a copy of the scenario without the skipped faults. */
export function withoutFaults(scenario: Scenario, skipped: readonly SkippedFault[]): Scenario {
  const indices = new Set(skipped.map(({ index }) => index));
  return { ...scenario, faults: scenario.faults.filter((_, index) => !indices.has(index)) };
}

/**
 * Throws a {@link ConfigError} that names the field if the scenario has a setting that only the
 * simulator supports, or more nodes or clients than one machine can run.
 */
export function requireRunnable(scenario: Scenario): void {
  const { nodes, spares, workload, order, capacity, stored, nodeConfig } = scenario;
  if (order !== undefined) {
    throw new ConfigError(
      `order must be left out on real processes, whose events come in an order of their own: ` +
        `current value is a list of ${order.length}`,
    );
  }
  if (capacity !== undefined) {
    throw new ConfigError(
      `capacity must be left out on real processes, which work as fast as their machine: ` +
        `current value is ${JSON.stringify(capacity)}`,
    );
  }
  if (nodeConfig !== undefined) {
    throw new ConfigError(
      `nodeConfig must be left out on real processes, which are all started alike: ` +
        `current value is ${JSON.stringify(nodeConfig)}`,
    );
  }
  if (stored !== undefined) {
    throw new ConfigError(
      `stored must be left out on real processes, which start with empty disks; use ` +
        `workload.preload instead: current value is ${JSON.stringify(stored)}`,
    );
  }
  const limit = (field: string, value: number, max: number) => {
    if (value <= max) return;
    throw new ConfigError(
      `${field} must be at most ${max} on real processes: current value is ${value}`,
    );
  };
  limit("nodes", nodes.length, NODES_MAX);
  limit("nodes and spares together", nodes.length + spares.length, NODES_MAX);
  limit("workload.clients", workload.clients, CLIENTS_MAX);
}
