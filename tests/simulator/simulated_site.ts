/**
 * A fixture for tests of advice: simulated machines, the actions that an operator can take on them,
 * a shelf for unmounted disks, and a client that keeps its own list of acknowledged writes.
 */
import { RangeChoice } from "../../cli/admin/backup/range_choice.ts";
import { valuesOf } from "../../lib/dynamo/versions/versions.ts";
import { findingsOf } from "../../lib/health/findings.ts";
import { acceptLoss, viewAt } from "../../lib/simulation/cluster_view.ts";
import { parseScenario } from "../../lib/simulation/scenario/scenario.ts";
import type { SimulatedDisk } from "../../lib/simulation/world/disk.ts";
import { worldOf } from "../../lib/simulation/world/cluster.ts";
import { Simulation } from "../../lib/simulation/world/simulation.ts";

const CONFIG = {
  partitions: 16,
  sloppy: true,
  hintedHandoff: true,
  handoffIntervalMs: 200,
  gossipIntervalMs: 100,
  antiEntropyIntervalMs: 1_000,
  timeoutMs: 200,
  tombstoneGraceMs: 3_000,
  reapIntervalMs: 200,
};
const FOR_EVER = { atMs: 0, forMs: 1e7 };

export class SimulatedSite {
  readonly world: Simulation;
  /** For each node, its previous disk, which is unmounted but which the operator still has. */
  readonly shelf = new Map<string, SimulatedDisk>();
  /** The disks that nodes have set aside as outdated, keyed by node. */
  readonly outdated = new Map<string, SimulatedDisk>();
  /**
   * The nodes that have ever lost a disk. `dead` holds the nodes whose machines cannot be started.
   */
  readonly bereft = new Set<string>();
  readonly dead = new Set<string>();
  /** The last acknowledged write of each key: true for a put, false for a delete. */
  readonly ledger = new Map<string, boolean>();
  /** The keys for which a stand-in has ever acknowledged a write (hole 7 of docs/guarantees.md). */
  readonly hinted = new Set<string>();
  private readonly answers = new Map();

  constructor(seed: number, nodes: number, config = {}) {
    const scenario = { seed, nodes, spares: [{ id: "s1" }], config: { ...CONFIG, ...config } };
    const answered = (_, token, outcome) => this.answers.set(token, outcome.reply);
    const driver = { begin() {}, woken() {}, answered, clone: () => driver };
    this.world = new Simulation({ ...worldOf(parseScenario(scenario)), json: false, driver });
    this.world.tracer = {
      observed: (id, { type }) => {
        if (type === "disk-outdated") this.outdated.set(id, this.machine(id).disk.clone());
      },
    };
    this.pass(1_000);
  }

  machine = (id: string) => this.world.machine(this.world.indexOf(id));
  pass = (ms: number) => this.world.runUntil(this.world.now + ms * 1_000);
  fault = (fault: object) => this.world.inject({ ...FOR_EVER, ...fault });
  acceptLoss = () => acceptLoss(this.world);

  get running(): string[] {
    return this.world.machines.filter(({ id, replica }) => replica?.membership.isActive(id))
      .map(({ id }) => id);
  }

  get view() {
    const view = viewAt(this.world, this.machine(this.running[0]).replica);
    const members = [...view.members].map(([id, report]) => {
      const warningCodes = this.outdated.has(id) ? ["outdated-store"] : [];
      return [id, report && { ...report, warningCodes }];
    });
    return { ...view, members: new Map(members) };
  }

  get findings() {
    return findingsOf(this.view, this.world.initialConfig);
  }

  stop(id: string): void {
    if (this.machine(id).isUp) this.world.processes.stop(this.machine(id), 0);
  }

  start(id: string): void {
    if (!this.machine(id).isUp) this.world.processes.start(this.machine(id));
  }

  /** Stops the node, and gives it `disk` or an empty disk. Returns its previous disk. */
  swap(id: string, disk?: SimulatedDisk): SimulatedDisk {
    const machine = this.machine(id);
    const watcher = this.world.processes.diskWatcher(machine);
    this.stop(id);
    const had = machine.disk.clone();
    if (disk === undefined) machine.wipe(watcher);
    else machine.disk.restore(disk, 0, watcher);
    this.bereft.add(id);
    return had;
  }

  end(kind: string, ids?: readonly string[]): void {
    for (const [act, fault] of [...this.world.faults.active]) {
      const isMeant = fault.kind === kind && ids?.includes(fault.node) !== false;
      if (isMeant) this.world.faults.lift(this.world, act);
    }
  }

  /**
   * Merges a disk's records into the cluster, as `export --store` and `import` would. With
   * `onlyLost`, meant for an outdated disk, it merges only the lost ranges.
   */
  merge(disk: SimulatedDisk, onlyLost = false): void {
    const { world } = this;
    const choice = onlyLost ? new RangeChoice(this.view, world.initialConfig, true) : null;
    for (const key of disk.keys()) {
      if (choice?.takes(key) === false) continue;
      for (const id of world.ring.primariesOfKey(key).filter((id) => this.running.includes(id))) {
        const { index: node, boot, replica } = this.machine(id);
        const { siblings } = disk.peek(key);
        const { era } = replica.membership;
        const request = { method: "replica.put", key, siblings, purpose: "repair", era };
        const event = { kind: "peer", id: world.router.nextId(), from: id, request };
        const route = { kind: "discarded" };
        world.schedule(world.now, { kind: "arrival", node, boot, event, route, ready: false });
      }
    }
    this.pass(200);
  }

  /**
   * Sends a request for each key to the node `at`, and returns the replies in the order of the
   * keys.
   */
  ask(method: string, keys: readonly string[], at: string, options = {}) {
    const body = { context: null, ...method === "put" && { value: "dg==", contentType: "a/b" } };
    this.answers.clear();
    for (const [token, key] of keys.entries()) {
      const request = { method, key, traced: false, ...method !== "get" && body, ...options };
      this.world.ask(this.world.indexOf(at), token, request);
    }
    this.pass(3 * CONFIG.timeoutMs);
    return keys.map((_, token) => this.answers.get(token));
  }

  /**
   * Puts or deletes the keys, and updates the ledger. A key whose write failed is removed from the
   * ledger, because its state is unknown.
   */
  write(method: "put" | "delete", keys: readonly string[], options = {}): void {
    const [at] = this.running;
    if (at === undefined) return;
    for (const [i, reply] of this.ask(method, keys, at, options).entries()) {
      if (reply?.status === "written") this.ledger.set(keys[i], method === "put");
      else this.ledger.delete(keys[i]);
      if (reply?.hints?.length > 0) this.hinted.add(keys[i]);
    }
  }

  /**
   * Returns the keys whose last acknowledged write is on a remaining disk, or was a delete that has
   * been reaped everywhere. For a key in `hinted`, only mounted disks count.
   */
  survivors(): string[] {
    const mounted = this.world.machines.filter(({ id }) => !this.dead.has(id)).map(({ disk }) =>
      disk
    );
    return [...this.ledger].filter(([key, isPut]) => {
      const spare = this.hinted.has(key) ? [] : [...this.shelf.values(), ...this.outdated.values()];
      const held = [...mounted, ...spare].flatMap((disk) => disk.peek(key) ?? [])
        .map(({ siblings }) => valuesOf(siblings).length > 0);
      return held.includes(isPut) || (!isPut && held.length === 0);
    }).map(([key]) => key);
  }

  /**
   * Reads the keys from all their owners, and returns those whose state differs from the ledger.
   */
  wrong(keys: readonly string[]): string[] {
    const r = Math.min(this.world.initialConfig.config.n, this.running.length);
    const replies = this.ask("get", keys, this.running[0], { r });
    return keys.filter((key, i) =>
      replies[i]?.status !== "read" || replies[i].siblings.length > 0 !== this.ledger.get(key)
    );
  }
}
