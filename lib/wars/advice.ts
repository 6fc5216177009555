/**
 * The explanations and caveats that both the `pbs` command and the PBS page show beside their
 * figures.
 */
import type { Legs } from "../random/latency.ts";
import type { WarsCoordinator } from "./wars.ts";

/**
 * The model of coordination that matches this store. A node that owns the key coordinates a request
 * itself, whatever the setting `coordinator` says. So a write and the next read may be coordinated
 * by different replicas.
 */
export const OWN_COORDINATOR: WarsCoordinator = "replica";

/** For each model of coordination, a description of the request path that it represents. */
export const PATHS: Readonly<Record<WarsCoordinator, string>> = {
  "proxy": "a coordinator that stores no copy, as in the PBS paper. This store has none",
  "replica": "this store, where any owner of the key coordinates",
  "same-replica": "this store, if each key's requests all go to the same owner",
};

/**
 * Returns true if a read and a write that are sent together always arrive together, because both
 * have the same constant latency.
 */
export function hasTies({ W, R }: Legs): boolean {
  return [W, R].every(({ shape }) => shape.kind === "constant") && W.mean() === R.mean();
}

/**
 * Returns sentences on what the model's figures leave out. For W=1, one more says what a lost disk
 * costs.
 */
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
