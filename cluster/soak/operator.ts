/**
 * Rehearses operators' procedures and mistakes on nodes that were started by hand, one act at a
 * time. The seed determines the acts and the nodes. Each act checks how the nodes react, and ends
 * by checking that its node is a full member again. After the first failed check, no more acts run.
 *
 * Some acts use a *stranger*: a node with the id and secret of the *founder* (the node that created
 * the cluster), which has created a separate cluster of its own.
 */
import { setTimeout as delay } from "node:timers/promises";
import { W_MIN } from "../../lib/dynamo/recovery/doubts.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import { startsOf } from "../../lib/health/losses.ts";
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { forEachConcurrently } from "../client/convergence.ts";
import type { ClusterView } from "../client/cluster_view.ts";
import { DiskCopy } from "../launcher/disk_copy.ts";
import type { OperatorAct } from "./acts.ts";
import { freePort, type HandStartedCluster } from "./hand_started_cluster.ts";
import type { HandStartedNode } from "./hand_started_node.ts";
import { shuffled, waitAbout } from "./pacing.ts";
import { stopUnderWrites } from "./planned_stop.ts";
import { CheckFailure, clientOf, errorOf, Probes } from "./probes.ts";

/** The number of keys that each check writes and inspects. */
const KEYS = 16;
/**
 * The rounds of gossip to wait after a foreign node has taken the founder's port. By then, members
 * that mistake it for the founder believe it to be up.
 */
const GOSSIP_ROUNDS = 5;
/** The key whose owners the act `unmounted` starts without their volumes. */
const UNMOUNTED_KEY = "unmounted";

/** An operator's act after which a check of the nodes has failed. */
export interface FailedAct {
  readonly act: OperatorAct;
  readonly node: string;
  readonly why: string;
}

interface OperatorOptions {
  readonly cluster: HandStartedCluster;
  readonly view: ClusterView;
  readonly random: SeededRandom;
  readonly acts: readonly OperatorAct[];
  /**
   * The mean duration of an operator's act, in milliseconds. The pauses between acts are half as
   * long.
   */
  readonly actMs: number;
  /** How long a check waits for a condition to become true, in milliseconds. */
  readonly patienceMs: number;
  /** Aborting this signal stops the run even if some kinds of act have not happened yet. */
  readonly interrupted: AbortSignal | undefined;
  readonly onAct: (act: OperatorAct, nodes: readonly string[]) => void;
  readonly onDisturbed: (nodes: readonly string[]) => void;
  readonly onFailure: (failure: FailedAct) => void;
}

/** Returns settings under which tombstones are reaped within seconds, even under load. */
export function quickReaping({ timeoutMs }: ClusterConfig): Partial<ClusterConfig> {
  return { tombstoneGraceMs: timeoutMs, reapIntervalMs: 200, storageSlowMs: 5_000 };
}

export class Operator {
  private readonly probes: Probes;
  private deck: OperatorAct[] = [];
  private actsDone = 0;
  private unmountings = 0;
  private plannedStops = 0;

  constructor(private readonly options: OperatorOptions) {
    this.probes = new Probes(options.cluster, options.view, options.patienceMs);
  }

  /**
   * Runs operators' acts until `signal` is aborted and each kind of act has happened at least once.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { acts, actMs, random, interrupted } = this.options;
    const shouldContinue = () =>
      !signal.aborted || (this.actsDone < acts.length && interrupted?.aborted !== true);
    while (shouldContinue()) {
      await waitAbout(actMs / 2, random, signal);
      if (this.deck.length === 0) this.deck = shuffled(acts, random);
      if (!shouldContinue() || !await this.attempt(this.deck.pop() as OperatorAct)) return;
      this.actsDone++;
    }
  }

  /** Carries out one act with its checks, and returns true if they all pass. */
  private async attempt(act: OperatorAct): Promise<boolean> {
    const { cluster, onAct, onDisturbed, onFailure } = this.options;
    const nodes = await this.nodesFor(act);
    const [node = cluster.founder] = nodes;
    const ids = nodes.map(({ id }) => id);
    onAct(act, ids);
    onDisturbed(ids);
    const { port } = node;
    try {
      await this.act(act, node, nodes);
      await this.probes.requireMember(node);
      return true;
    } catch (error) {
      onFailure({ act, node: ids.join(", "), why: (error as Error).message });
      // The node is restarted in its usual way, as the final comparison of the disks needs all
      // nodes running.
      await node.end("SIGKILL");
      node.port = port;
      await cluster.start(node);
      return false;
    } finally {
      onDisturbed(ids);
    }
  }

  private async nodesFor(act: OperatorAct): Promise<HandStartedNode[]> {
    const { cluster, random, view } = this.options;
    const drawn = shuffled(this.probes.members, random);
    if (act === "refound") return cluster.listed;
    if (act === "unmounted") {
      // The act alternates between all owners of the key and all but one. At least one member keeps
      // its disk, so that the emptied nodes find their cluster again.
      const owners = await view.primaries(UNMOUNTED_KEY);
      const ownersKept = this.unmountings % 2;
      this.unmountings++;
      const count = Math.min(owners.length - ownersKept, drawn.length - 1);
      return drawn.filter(({ id }) => owners.includes(id)).slice(0, count);
    }
    // These acts need the founder: a separate cluster gets the same ring only if it is created with
    // the same id and settings.
    return act === "stranger" || act === "lone" ? [cluster.founder] : drawn.slice(0, 1);
  }

  private act(
    act: OperatorAct,
    node: HandStartedNode,
    nodes: readonly HandStartedNode[],
  ): Promise<void> {
    switch (act) {
      case "no-flags":
        return this.restartWithoutFlags(node);
      case "move":
        return this.move(node);
      case "stranger":
        return this.putStrangerAt(node);
      case "old-backup":
        return this.rollBackToOldBackup(node);
      case "full-disk":
        return this.fillDisk(node);
      case "refound":
        return this.emptyFounders(nodes);
      case "lone":
        return this.startAlone(node);
      case "unmounted":
        return this.unmount(nodes);
    }
  }

  /** Stops the node with SIGTERM under writes, and checks that no write is left indeterminate. */
  private stopAsPlanned(node: HandStartedNode): Promise<void> {
    const nodes = this.probes.members.map(({ url }) => url);
    const prefix = `stop-${++this.plannedStops}`;
    const { cluster: { initialConfig: { config } }, random } = this.options;
    const multiplex = this.plannedStops % 2 === 0;
    return stopUnderWrites({
      node,
      nodes,
      config,
      prefix,
      random: random.child(prefix),
      multiplex,
    });
  }

  /** The act `no-flags`: the node must take all its settings from its disk, and change none. */
  private async restartWithoutFlags(node: HandStartedNode): Promise<void> {
    const { cluster } = this.options;
    const before = await cluster.client.ask(node, "GET /status");
    await this.stopAsPlanned(node);
    await node.start([]);
    const after = await cluster.client.ask(node, "GET /status");
    const changes = (Object.keys(before.config) as (keyof ClusterConfig)[])
      .filter((name) => before.config[name] !== after.config[name])
      .map((name) => `${name} from ${before.config[name]} to ${after.config[name]}`);
    if (changes.length > 0) throw new CheckFailure(`it changed ${changes.join(", ")}`);
  }

  /** The act `move`: restarts the node on another port, which every member must then learn. */
  private async move(node: HandStartedNode): Promise<void> {
    const port = freePort();
    await this.stopAsPlanned(node);
    node.port = port;
    await this.options.cluster.start(node);
  }

  /**
   * Runs `check` while the founder is stopped and a separate one-node cluster listens on its port.
   * That cluster holds the keys `theirs`, and none of them may reach a member.
   */
  private async withStrangerAt(
    node: HandStartedNode,
    theirs: readonly string[],
    check: (stranger: HandStartedNode) => Promise<void>,
  ): Promise<void> {
    const { cluster } = this.options;
    const stranger = cluster.newStranger();
    try {
      // The foreign node first runs on another port, so that it holds its keys before the members
      // can call it.
      await stranger.start(cluster.foundingFlags);
      await this.probes.writeAll(theirs, (key) => clientOf(stranger).put(key, "theirs", { w: 1 }));
      await Promise.all([stranger.end("SIGTERM"), node.end("SIGTERM")]);
      stranger.port = node.port;
      await stranger.start(cluster.foundingFlags);
      await check(stranger);
    } finally {
      await stranger.end("SIGKILL");
    }
    await cluster.start(node);
    const why = await this.probes.whyNotAbsent(theirs, "keys of the stranger");
    if (why !== null) throw new CheckFailure(why);
  }

  /**
   * The act `stranger`: a node of another cluster listens on the founder's port. It must neither
   * acknowledge nor store any put that the members send there.
   */
  private async putStrangerAt(node: HandStartedNode): Promise<void> {
    const { cluster } = this.options;
    const theirs = await this.probes.newKeys(node.id, KEYS);
    const ours = await this.probes.newKeys(node.id, KEYS);
    await this.withStrangerAt(node, theirs, async (stranger) => {
      await this.wait();
      // The members believe the founder to be down, and would send no put to its port until gossip
      // says otherwise.
      await delay(GOSSIP_ROUNDS * cluster.initialConfig.config.gossipIntervalMs);
      const through = clientOf(this.otherThan(node));
      const puts = await forEachConcurrently(
        ours,
        (key) => through.put(key, "ours", this.probes.toAll),
      );
      const taken = puts.filter(({ outcome }) => outcome === "ok").length;
      if (taken > 0) {
        throw new CheckFailure(`the stranger acknowledged ${taken} of ${KEYS} puts as ${node.id}`);
      }
      const { keys } = await cluster.client.ask(stranger, "GET /debug/keys", {
        query: { limit: 1_000 },
      });
      const leaked = keys.filter(({ key }) => ours.includes(key)).length;
      if (leaked > 0) throw new CheckFailure(`the stranger stores ${leaked} of ${KEYS} puts`);
    });
  }

  /**
   * The act `lone`: a node with the founder's id creates its own cluster and takes writes. Once the
   * members call it, it must stop serving `/kv`, but its keys must still be exportable.
   */
  private async startAlone(node: HandStartedNode): Promise<void> {
    const { cluster } = this.options;
    const theirs = await this.probes.newKeys(node.id, KEYS);
    await this.withStrangerAt(node, theirs, async (lone) => {
      await this.probes.until(async () => {
        const { ready } = await cluster.client.ask(lone, "GET /status");
        return ready ? "it is still a ready cluster of its own" : null;
      });
      await this.wait();
      const client = clientOf(lone);
      const results = [await client.get("any", { r: 1 }), await client.put("any", "", { w: 1 })];
      if (results.some(({ outcome }) => outcome === "ok")) throw new CheckFailure("it serves /kv");
      const { mark } = await cluster.client.ask(lone, "GET /backup/records");
      const query = { since: mark };
      const { records } = await cluster.client.ask(lone, "GET /backup/records", { query });
      if (records.length === 0) throw new CheckFailure("an export gets none of its keys");
    });
  }

  /**
   * The act `refound`: all nodes of `--peers` start on empty directories, and an operator runs
   * `admin init` by mistake. They must find the running members again, and not create a second
   * cluster.
   */
  private async emptyFounders(nodes: readonly HandStartedNode[]): Promise<void> {
    const { cluster } = this.options;
    const idAt = async (node: HandStartedNode) =>
      (await cluster.client.ask(node, "GET /status")).clusterId;
    const clusterId = await idAt(cluster.founder);
    await this.withoutVolumes(nodes, async (starting) => {
      await cluster.client.initDuring(cluster.founder, starting);
      for (const node of nodes) {
        if (await idAt(node) === clusterId) continue;
        throw new CheckFailure(`${node.id} belongs to a second cluster`);
      }
      await this.wait();
    });
  }

  /**
   * The act `unmounted`: owners of a key start without their volumes. No strict read may call the
   * key absent, and the cluster must report a loss or a doubt if enough disks are missing.
   */
  private async unmount(nodes: readonly HandStartedNode[]): Promise<void> {
    const { cluster, view } = this.options;
    const through = clientOf(cluster.founder);
    await this.probes.writeAll([UNMOUNTED_KEY], async (key) => {
      const read = await through.get(key);
      return read.outcome === "ok"
        ? through.put(key, "stored", { ...this.probes.toAll, context: read.context })
        : read;
    });
    const requireNotAbsent = async () => {
      for (const member of this.probes.members) {
        // The read is strict, because a sloppy read would count a stand-in's answer that the key is
        // absent.
        const read = await clientOf(member).get(UNMOUNTED_KEY, { sloppy: false });
        if (read.outcome !== "ok" || read.found !== false) continue;
        throw new CheckFailure(`${member.id} calls a stored key absent`);
      }
    };
    const isLost = nodes.length === (await view.primaries(UNMOUNTED_KEY)).length;
    const isInDoubt = nodes.length >= Math.max(W_MIN, cluster.initialConfig.config.w);
    await this.withoutVolumes(nodes, async (starting) => {
      await starting;
      await this.probes.until(async () => {
        await requireNotAbsent();
        const { lost, missing = [] } = await view.losses() ?? {};
        if (isLost && !lost?.starts.length) return "no node reports a lost range";
        return isInDoubt && missing.length === 0 ? "no node reports a range in doubt" : null;
      });
      await this.wait();
      await requireNotAbsent();
    });
    await requireNotAbsent();
  }

  /**
   * Starts the nodes together on empty directories, and runs `check`, which must await the starts.
   * Then their real volumes come back one at a time, each after a repair, because a discarded
   * directory must not have the only copy of a write.
   */
  private async withoutVolumes(
    nodes: readonly HandStartedNode[],
    check: (starting: Promise<unknown>) => Promise<void>,
  ): Promise<void> {
    const { cluster } = this.options;
    await this.probes.requireRedundant();
    const missing = new Map(nodes.map((node) => [node, new DiskCopy(node.process.data)]));
    const mount = async (node: HandStartedNode) => {
      await node.end("SIGKILL");
      await missing.get(node)?.putBack();
      missing.delete(node);
      await cluster.start(node);
    };
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    await Promise.all([...missing.values()].map((volume) => volume.takeAway()));
    try {
      await check(Promise.all(nodes.map((node) => cluster.start(node))));
      for (const node of nodes) {
        await mount(node);
        await this.probes.requireRedundant();
      }
    } finally {
      await Promise.all([...missing.keys()].map(mount));
    }
    await this.probes.until(async () => {
      const losses = await this.options.view.losses();
      const isComplete = losses !== null && startsOf(losses).length === 0;
      return isComplete ? null : "a range is lost or in doubt with all volumes back";
    });
  }

  /**
   * The act `old-backup` checks that a rolled-back node brings no deleted key back. The node's disk
   * is copied while it holds some keys. Those keys are then deleted and their tombstones reaped.
   * After the node has started on the copy, no member may hold any of the keys.
   */
  private async rollBackToOldBackup(node: HandStartedNode): Promise<void> {
    const { cluster } = this.options;
    const keys = await this.probes.newKeys(node.id, KEYS);
    const through = clientOf(this.otherThan(node));
    await this.probes.writeAll(keys, (key) => through.put(key, "deleted later", this.probes.toAll));
    const backup = new DiskCopy(node.process.data);
    await this.stopAsPlanned(node);
    await backup.take();
    await cluster.start(node);
    await this.probes.requireMember(node);
    await this.probes.writeAll(keys, (key) => through.delete(key, this.probes.toAll));
    await this.probes.until(() => this.probes.whyNotAbsent(keys, "tombstones to be reaped"));
    // The cluster must be redundant before the rollback, or the node's disk might have the only
    // copy of a write.
    await this.probes.requireRedundant();
    await node.end("SIGKILL");
    await backup.putBack();
    await cluster.start(node);
    await this.probes.requireRedundant();
    const why = await this.probes.whyNotAbsent(keys, "deleted keys");
    if (why !== null) throw new CheckFailure(why);
  }

  /**
   * The act `full-disk`: while the node's disk is full, puts of its keys must succeed through every
   * member, with the quorum that the other owners can give.
   */
  private async fillDisk(node: HandStartedNode): Promise<void> {
    const { cluster } = this.options;
    const { n, w, pw } = cluster.initialConfig.config;
    const others = Math.min(n, this.probes.members.length) - 1;
    const quorum = { w: Math.min(w, others), pw: Math.min(pw, others) };
    await cluster.client.setFaults(node, { disk: { full: true } });
    for (const through of this.probes.members) {
      const keys = await this.probes.newKeys(node.id, KEYS);
      const puts = await forEachConcurrently(keys, (key) => clientOf(through).put(key, "", quorum));
      const errors = puts.flatMap((put) => errorOf(put) ?? []);
      if (errors.length === 0) continue;
      const failed = `${errors.length} of ${KEYS} puts through ${through.id} failed`;
      throw new CheckFailure(`${failed}, the first with ${errors[0]}`);
    }
    await this.wait();
    await cluster.client.setFaults(node, { disk: { full: false } });
  }

  private otherThan(node: HandStartedNode): HandStartedNode {
    return this.probes.members.find((each) => each !== node) as HandStartedNode;
  }

  private wait(): Promise<void> {
    const { actMs, random, interrupted = new AbortController().signal } = this.options;
    return waitAbout(actMs, random, interrupted);
  }
}
