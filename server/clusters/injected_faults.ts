/**
 * The faults that the dashboard injects into a cluster, as one numbered list. Each fault order (a
 * request to inject a fault) is translated into a scenario's faults, which a {@link FaultApplier}
 * sends to the nodes.
 */
import { FaultApplier } from "../../cluster/faults/fault_applier.ts";
import type { ProcessFault } from "../../cluster/faults/fault_request.ts";
import type { ActiveFault, FaultOrder } from "../../contract/api.ts";
import { describeFault } from "../../contract/cluster/fault_words.ts";
import { ownSide } from "../../contract/cluster/splits.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { LaunchedCluster } from "./launched_cluster.ts";

/**
 * The most faults that can be active at once. With more, nobody could tell which fault causes what.
 */
const FAULTS_MAX = 32;

export class InjectedFaults {
  #active: readonly ActiveFault[] = [];
  #lastId = 0;
  readonly #applier: FaultApplier;

  constructor(private readonly cluster: LaunchedCluster) {
    this.#applier = new FaultApplier(cluster);
  }

  get active(): readonly ActiveFault[] {
    return this.#active;
  }

  /**
   * Begins a fault, and resolves when every running node injects it. Throws {@link ProblemError}:
   * 400 if the order names a wrong node, 409 if too many faults are active, 502 if a node cannot
   * inject it.
   */
  async begin(order: FaultOrder): Promise<ActiveFault> {
    this.requireNodes(order);
    if (this.#active.length >= FAULTS_MAX) {
      throw new ProblemError(
        "conflict",
        `At most ${FAULTS_MAX} faults can be active: end one first`,
      );
    }
    const fault = { ...order, id: ++this.#lastId, since: Date.now() };
    this.#active = [...this.#active, fault];
    const failure = await this.apply();
    if (failure === null) return fault;
    this.#active = this.#active.filter((each) => each !== fault);
    await this.apply();
    throw new ProblemError(
      "node-unreachable",
      `Cannot inject '${describeFault(order)}': ${failure}`,
    );
  }

  /** Ends a fault and returns it. Throws a 404 {@link ProblemError} if it is not active. */
  async end(id: number): Promise<ActiveFault> {
    const fault = this.#active.find((each) => each.id === id);
    if (fault === undefined) {
      const ids = this.#active.map((each) => each.id).join(", ");
      throw new ProblemError(
        "not-found",
        `There is no fault ${id}: ${ids === "" ? "none is active" : `active are ${ids}`}`,
      );
    }
    this.#active = this.#active.filter((each) => each !== fault);
    await this.apply();
    return fault;
  }

  /** Ends all faults and returns them. */
  async endAll(): Promise<readonly ActiveFault[]> {
    const ended = this.#active;
    this.#active = [];
    await this.apply();
    return ended;
  }

  /**
   * Ends the faults of nodes that are gone, and sends the others again. Call this when a node has
   * changed.
   */
  async onNodes(): Promise<void> {
    const ids = this.cluster.nodes.map(({ id }) => id);
    const remaining = this.#active.filter(({ node, peer = node }) =>
      ids.includes(node) && ids.includes(peer)
    );
    if (remaining.length < this.#active.length) this.#active = remaining;
    await this.apply();
  }

  private requireNodes({ node, side = [], peer }: FaultOrder): void {
    const ids = this.cluster.nodes.map(({ id }) => id);
    const others = ids.filter((id) => id !== node && !side.includes(id));
    const errors = [
      { field: "node", given: node, allowed: ids },
      ...side.map((given) => ({ field: "side", given, allowed: ids })),
      ...peer === undefined ? [] : [{ field: "peer", given: peer, allowed: others }],
    ].filter(({ given, allowed }) => !allowed.includes(given)).map(({ field, given, allowed }) => ({
      field,
      message: `${field} must be one of ${allowed.join(", ")}: it is '${given}'`,
    }));
    if (side.length > 0 && others.length === 0) {
      errors.push({ field: "side", message: "side must leave a node for the other side" });
    }
    if (errors.length === 0) return;
    throw new ProblemError("invalid", errors.map(({ message }) => message).join("; "), { errors });
  }

  /**
   * Sends the active faults to the nodes. Returns the error message, or null on success. A node
   * that failed gets them again at the next change.
   */
  private apply(): Promise<string | null> {
    const ids = this.cluster.nodes.map(({ id }) => id);
    const faults = this.#active.flatMap((fault) => faultsOf(fault, ids));
    return this.#applier.set(faults).then(() => null, (error: Error) => error.message);
  }
}

/**
 * Translates a fault order into a scenario's faults. A fault on a link becomes one fault for each
 * direction.
 */
function faultsOf(order: ActiveFault, ids: readonly string[]): ProcessFault[] {
  const { id: _id, since: _since, side: _side, node, peer, direction = "both", ms = 0, ...fields } =
    order;
  const { kind, probability = 0 } = fields;
  if (kind === "slow-disk") return [{ kind: "disk-slow", node, ms }];
  if (kind === "full-disk") return [{ kind: "disk-full", node }];
  if (kind === "failing-disk") {
    return [{ kind: "disk-failing", node, probability, operations: "both" }];
  }
  const own = ownSide(order).filter((id) => ids.includes(id));
  const others = peer === undefined ? ids.filter((id) => !own.includes(id)) : [peer];
  const out = { from: own, to: others };
  const back = { from: others, to: own };
  return { out: [out], in: [back], both: [out, back] }[direction].map((ends) => {
    if (kind === "cut") return { kind: "partition-oneway", ...ends, how: "drop" };
    if (kind === "delay") return { kind, ...ends, latency: `${ms}` };
    // All other kinds already have a scenario's fields, which `FaultBody` has validated.
    return { ...fields, ...ends } as ProcessFault;
  });
}
