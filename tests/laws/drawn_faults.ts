/** Draws the faults of a question: the fuzzer's faults, plus the fields that only users set. */
import { FAULT_KINDS, FAULTS } from "../../lib/faults/fault_table.ts";
import { needsBackup } from "../../lib/faults/fault_traits.ts";
import type { Fault } from "../../lib/faults/faults.ts";
import { drawFault } from "../../lib/simulation/scenario/swarm_faults.ts";
import type { Dice, Json } from "./dice.ts";

export const SPARE = "s1";
export const HOUR_MS = 3_600_000;

export function drawFaults(dice: Dice, nodes: readonly string[], lastsMs: number): Fault[] {
  const choices = {
    random: dice.random,
    nodes,
    ends: dice.chance(0.2) ? [...nodes, "clients"] : nodes,
    fragile: [dice.oneOf(...nodes)],
    spares: [SPARE],
    mayChange: nodes.length > 1,
    removesAlive: dice.chance(0.3),
    cachesDamage: dice.chance(0.5),
    switchesOff: dice.chance(0.5),
    horizonMs: lastsMs,
  };
  const kinds = Array.from({ length: dice.integer(1, 3) }, () => dice.oneOf(...FAULT_KINDS));
  return kinds.flatMap((kind) => {
    const atMs = dice.chance(0.15) ? 0 : dice.integer(0, Math.round(lastsMs / 2));
    const removal = kind === "return" ? drawFault("remove", choices, Math.floor(atMs / 2)) : [];
    return [...removal, ...drawFault(kind, choices, atMs)];
  }).map((fault) => ({
    ...fault,
    ...fault.kind === "remove" && dice.someOf(0.4, { force: [true] }),
    ...fault.kind === "return" && dice.someOf(0.4, { rebuilt: [true] }),
    ...fault.kind === "restore" && dice.someOf(0.4, { name: ["monday"] }),
    ...fault.kind === "hold" && dice.someOf(0.4, { key: ["k1"] }),
    ...fault.kind === "hold" && fault.what.startsWith("replica") &&
      dice.someOf(0.5, { peer: nodes }),
  }));
}

export function mayRecur({ kind }: Pick<Fault, "kind">): boolean {
  return !needsBackup(kind) && !["membership", "clock"].includes(FAULTS[kind].group);
}

/** Randomly makes the fault recur, or last longer than the load, or leaves it as it is. */
export function prolonged(dice: Dice, fault: Fault, lastsMs: number): Fault {
  if (mayRecur(fault) && dice.chance(0.3)) {
    const anyNode = "node" in fault && dice.someOf(0.7, { node: ["*"] });
    return { ...fault, everyMs: lastsMs / dice.oneOf(1, 4), ...anyNode };
  }
  return "forMs" in fault && dice.chance(0.2) ? { ...fault, forMs: HOUR_MS } : fault;
}

export function drawOrder(dice: Dice): Json[] {
  const deviations = [
    { do: "lose" },
    { do: "duplicate" },
    { do: "delay", ...dice.someOf(0.5, { until: ["request 30 1"] }) },
    { do: "begin", event: "request 35 1" },
    { do: "fault", fault: { kind: "restart", atMs: 0, node: "n1" } },
    { do: "draw", index: 0, by: 1 },
  ];
  return deviations.filter(() => dice.chance(0.4))
    .map((deviation, i) => ({ next: `n1>n2 replica.put ${i + 1}`, ...deviation }));
}
