/**
 * The faults that the dashboard injects into a cluster, as one list. Nodes inject them into their own
 * calls and disks (`/faults`), and a process forgets them when it ends. So this keeps the list, and
 * tells each running node whatever differs from what its process was told last.
 */
import { type ActiveFault, type FaultOrder, LINK_FAULTS } from "../../contract/api.ts";
import { describeFault } from "../../contract/cluster/fault_words.ts";
import type { FaultRequest } from "../../cluster/launcher/launcher.ts";
import { ProblemError } from "../../nodes/http/problems.ts";
import type { LaunchedCluster } from "./launched_cluster.ts";

/** Beyond this nobody sees which fault causes what. */
const FAULTS_MAX = 32;

const NO_FAULTS = JSON.stringify(null);

type Link = NonNullable<FaultRequest["links"]>[number];

export class InjectedFaults {
  #active: readonly ActiveFault[] = [];
  #lastId = 0;
  /** The faults that a process was told last, as JSON. */
  readonly #told = new Map<string, { readonly pid: number | null; readonly faults: string }>();
  #telling: Promise<unknown> = Promise.resolve();

  constructor(private readonly cluster: LaunchedCluster) {}

  get active(): readonly ActiveFault[] {
    return this.#active;
  }

  /** Resolves when every running node injects it. Throws a {@link ProblemError} if one cannot. */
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
    const failures = await this.apply();
    if (failures.length === 0) return fault;
    this.#active = this.#active.filter((each) => each !== fault);
    await this.apply();
    throw new ProblemError(
      "node-unreachable",
      `Cannot inject '${describeFault(fault)}': ${failures.join("; ")}`,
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

  /** Faults end with the node that they are about. Call this when a node has changed. */
  async onNodes(): Promise<void> {
    const ids = this.cluster.nodes.map(({ id }) => id);
    const remaining = this.#active.filter(({ node, peer = node }) =>
      ids.includes(node) && ids.includes(peer)
    );
    if (remaining.length < this.#active.length) this.#active = remaining;
    await this.apply();
  }

  private requireNodes({ node, peer }: FaultOrder): void {
    const ids = this.cluster.nodes.map(({ id }) => id);
    const others = ids.filter((id) => id !== node);
    const errors = [
      { field: "node", given: node, allowed: ids },
      ...peer === undefined ? [] : [{ field: "peer", given: peer, allowed: others }],
    ].filter(({ given, allowed }) => !allowed.includes(given)).map(({ field, given, allowed }) => ({
      field,
      message: `${field} must be one of ${allowed.join(", ")}: it is '${given}'`,
    }));
    if (errors.length === 0) return;
    throw new ProblemError("invalid", errors.map(({ message }) => message).join("; "), { errors });
  }

  /** Tells the running nodes what has changed. Returns what went wrong. */
  private apply(): Promise<readonly string[]> {
    const applied = this.#telling.then(() => this.tellAll());
    this.#telling = applied;
    return applied;
  }

  private async tellAll(): Promise<readonly string[]> {
    const failures = await Promise.all(this.cluster.nodes.map(async ({ id, pid, state }) => {
      if (state !== "running") return [];
      const request = this.requestFor(id);
      const faults = JSON.stringify(request);
      const told = this.#told.get(id);
      if (faults === (told?.pid === pid ? told.faults : NO_FAULTS)) return [];
      try {
        await this.cluster.setFaults(id, request);
        this.#told.set(id, { pid, faults });
        return [];
      } catch (error) {
        // A node that ended meanwhile has no faults; it is told when it is back.
        const isRunning = this.cluster.nodes.some((node) => node.id === id && node.pid === pid);
        return isRunning ? [(error as Error).message] : [];
      }
    }));
    return failures.flat();
  }

  /** Every node gets the faults of all links, as each message is judged by the node that calls. */
  private requestFor(id: string): FaultRequest | null {
    const ids = this.cluster.nodes.map((node) => node.id);
    const links = this.#active.flatMap((fault) => linksOf(fault, ids));
    const own = this.#active.filter(({ node }) => node === id);
    const slowMs = own.reduce((sum, { kind, ms = 0 }) => kind === "slow-disk" ? sum + ms : sum, 0);
    const failing = own.reduce(
      (most, { kind, probability = 0 }) =>
        kind === "failing-disk" ? Math.max(most, probability) : most,
      0,
    );
    const full = own.some(({ kind }) => kind === "full-disk");
    if (links.length === 0 && slowMs === 0 && failing === 0 && !full) return null;
    return { links, disk: { slowMs, failing, full }, strangers: ids };
  }
}

/** The fault in a node's own terms: one for each direction. */
function linksOf(fault: ActiveFault, ids: readonly string[]): Link[] {
  const { kind, node, peer, direction = "both", ms = 0, probability = 0 } = fault;
  if (!LINK_FAULTS.some((each) => each === kind)) return [];
  const others = peer === undefined ? ids.filter((id) => id !== node) : [peer];
  if (others.length === 0) return [];
  const out = { from: [node], to: others };
  const back = { from: others, to: [node] };
  const ends = direction === "out" ? [out] : direction === "in" ? [back] : [out, back];
  return ends.map((each): Link => {
    switch (kind) {
      case "delay":
        return { kind, ...each, latency: `${ms}` };
      case "loss":
        return { kind, ...each, probability };
      default:
        return { kind: "partition-oneway", ...each, how: "drop" };
    }
  });
}
