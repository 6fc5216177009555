/** What the `pbs` command and the PBS page both say beside their figures. */
import type { Legs } from "../random/latency.ts";
import type { WarsCoordinator } from "./wars.ts";

/**
 * A node that stores the key coordinates its requests itself, whatever the setting `coordinator` says.
 * So a write and the next read may be coordinated by different replicas.
 */
export const OWN_COORDINATOR: WarsCoordinator = "replica";

/** The way of a request, by who coordinates it. */
export const PATHS: Readonly<Record<WarsCoordinator, string>> = {
  "proxy": "a coordinator that stores no copy, as in the PBS paper. This store has none",
  "replica": "this store, where any owner of the key coordinates",
  "same-replica": "this store, if each key's requests all go to the same owner",
};

/** Whether a read and a write that leave together always arrive together. */
export function hasTies({ W, R }: Legs): boolean {
  return [W, R].every(({ shape }) => shape.kind === "constant") && W.mean() === R.mean();
}

/** What the figures leave out, and for W=1 what a lost disk costs. */
export function caveats(coordinator: WarsCoordinator, legs: Legs, n: number, w: number): string[] {
  const loss = n === 1
    ? "With N=1, one lost disk loses all of its keys."
    : "With W=1, a write is acknowledged when one disk has it. If that disk is lost before " +
      "another owner has the write, the acknowledged write is lost. W=2 survives one lost disk.";
  const forward = "The coordinator's own copy counts as 0 ms. A request to a node that does not " +
    "store the key is forwarded, which adds a round trip to these latencies.";
  const far = "These figures leave out far=, because the model has no zones.";
  const ties = "With equal constant latencies, a read can arrive together with the write. It " +
    "counts as fresh here, but the least jitter makes some of these reads stale.";
  return [
    ...coordinator === "proxy" ? [] : [forward, ...hasTies(legs) ? [ties] : []],
    ...legs.far === undefined ? [] : [far],
    ...w === 1 ? [loss] : [],
  ];
}
