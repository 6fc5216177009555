/**
 * Translates the acts of a soak that last for a while, such as `pause` or `cut`, into faults for
 * the `FaultApplier`.
 */
import { type FaultName, kindsNamed } from "../../lib/faults/fault_aliases.ts";
import type { FaultWith } from "../../lib/faults/fault_table.ts";
import type { BackupFault } from "../../lib/faults/faults.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { drawFault, plainDice } from "../../lib/simulation/scenario/swarm_faults.ts";
import type { ProcessFault } from "../faults/fault_request.ts";

/**
 * An act that consists only of faults that are applied, and later lifted. `Nemesis` needs steps of
 * its own for a change of the membership, and for a fault that needs a backup.
 */
type PlainAct = Exclude<FaultName, (FaultWith<{ group: "membership" }> | BackupFault)["kind"]>;

/**
 * Returns the faults that make up an act, and the nodes to name in its log line. An act on one node
 * hits `node`. `ids` lists all nodes in random order.
 */
export function faultsOfAct(
  act: PlainAct,
  node: string,
  ids: readonly string[],
  random: SeededRandom,
  actMs: number,
): { readonly nodes: readonly string[]; readonly faults: readonly ProcessFault[] } {
  const on = (nodes: readonly string[], ...faults: ProcessFault[]) => ({ nodes, faults });
  switch (act) {
    case "kill":
    case "crash": {
      const nodes = ids.slice(0, 1 + Math.floor(random.float() * 2));
      return on(nodes, ...nodes.map((node) => ({ kind: "crash", node } as const)));
    }
    case "pause":
      return on([node], { kind: "pause", node });
    case "cut":
    case "partition": {
      const few = ids.slice(0, Math.floor(ids.length / 2));
      return on(few, { kind: "partition", groups: [few, ids.slice(few.length)], how: "drop" });
    }
    case "lossy":
      return on(
        [node],
        { kind: "duplicate", from: [node], probability: 0.2, withinMs: 0 },
        ...[{ from: [node] }, { to: [node] }].flatMap((links): ProcessFault[] => [
          { kind: "loss", ...links, probability: 0.05 },
          { kind: "delay", ...links, latency: "exp(0.1)" },
        ]),
      );
    case "disk":
      return on(
        [node],
        { kind: "disk-slow", node, ms: 10 },
        { kind: "disk-failing", node, probability: 0.1, operations: "both" },
      );
  }
  // Any other act is a kind of scenario fault, whose fields are drawn as for `simulate --faults`.
  const dice = { ...plainDice(random, [node], actMs), ends: ids, fragile: [node], mayChange: true };
  const faults = kindsNamed(act).flatMap((kind) => drawFault(kind, dice)) as ProcessFault[];
  return on(faults.some((fault) => "node" in fault) ? [node] : ids, ...faults);
}
