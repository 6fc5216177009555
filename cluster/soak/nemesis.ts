/**
 * Injects faults during a soak. There is one act at a time, and each is undone before the next. The
 * seed determines the acts and the nodes.
 *
 * An act that destroys what a disk has stored waits until earlier damage is repaired. Otherwise
 * several such acts could destroy all copies of a write, which no store survives.
 *
 * Joining and leaving are only started: data moves while the next acts go on, which may hit the
 * same nodes.
 */
import type { SeededRandom } from "../../lib/random/seeded.ts";
import { ClusterError } from "../client/cluster_error.ts";
import type { ClusterView } from "../client/cluster_view.ts";
import type { FaultRequest, RunningCluster } from "../launcher/launcher.ts";
import { DESTROYING, type FaultAct } from "./acts.ts";
import { Backup, untilRedundant } from "./disks.ts";
import { shuffled, waitAbout } from "./pacing.ts";

const LOSSY: FaultRequest = { drop: 0.05, duplicate: 0.2, latency: "exp(0.1)" };
const BAD_DISK: FaultRequest = { disk: { slowMs: 10, failing: 0.1 } };

/** How long an act waits for the repair of earlier damage. After that another act comes first. */
const REPAIR_MS_MAX = 60_000;

interface NemesisOptions {
  readonly cluster: RunningCluster;
  readonly view: ClusterView;
  readonly random: SeededRandom;
  readonly acts: readonly FaultAct[];
  /** Mean duration of an act, ms. Pauses between acts are half as long. */
  readonly actMs: number;
  readonly onAct: (act: FaultAct, nodes: readonly string[]) => void;
  readonly onCut: (isCut: boolean) => void;
  /** Called before the processes of these nodes are ended. */
  readonly onEnding: (nodes: readonly string[]) => void;
  /** An act that changes what these nodes see begins or ends. */
  readonly onDisturbed: (nodes: readonly string[]) => void;
}

export class Nemesis {
  private deck: FaultAct[] = [];
  /** Nodes that have joined and were not told to leave. */
  private joined: string[] = [];
  private readonly leaving = new Set<string>();
  /** A disk has lost data, and it is not known yet that all of it was copied back. */
  private isDamaged = false;

  constructor(private readonly options: NemesisOptions) {}

  /** Whether all nodes that were told to leave are gone. */
  get areDecommissionsDone(): boolean {
    return this.options.cluster.nodes.every(({ id }) => !this.leaving.has(id));
  }

  /** Runs acts until `signal` is aborted. Afterwards all nodes run and can reach each other. */
  async run(signal: AbortSignal): Promise<void> {
    const { actMs } = this.options;
    while (!signal.aborted) {
      await this.wait(actMs / 2, signal);
      if (!signal.aborted) await this.act(this.next(), signal);
    }
  }

  /** Each act comes once before any is repeated. A join comes before the leave. */
  private next(): FaultAct {
    if (this.deck.length === 0) {
      this.deck = shuffled(this.options.acts, this.options.random);
      const [join, leave] = [this.deck.indexOf("join"), this.deck.indexOf("leave")];
      if (leave > join) [this.deck[join], this.deck[leave]] = ["leave", "join"];
    }
    return this.deck.pop() as FaultAct;
  }

  private async act(act: FaultAct, signal: AbortSignal): Promise<void> {
    const { cluster, actMs } = this.options;
    if (DESTROYING.includes(act) && !await this.untilRepaired(signal)) return;
    const ids = shuffled(cluster.nodes.map(({ id }) => id), this.options.random);
    switch (act) {
      case "kill": {
        const chosen = ids.slice(0, 1 + Math.floor(this.options.random.float() * 2));
        await this.during(act, chosen, {
          begin: () => this.end(chosen, (id) => cluster.kill(id)),
          wait: () => this.wait(actMs, signal),
          end: () => this.each(chosen, (id) => cluster.restart(id)),
        });
        break;
      }
      case "pause": {
        const [id = ""] = ids;
        await this.during(act, [id], {
          begin: () => this.each([id], () => cluster.pause(id)),
          wait: () => this.wait(actMs, signal),
          end: () => this.each([id], () => cluster.resume(id)),
        });
        break;
      }
      case "cut":
        await this.cut(ids, signal);
        break;
      case "lossy":
      case "disk": {
        const [id = ""] = ids;
        await this.during(act, [id], {
          begin: () =>
            this.each([id], () => cluster.setFaults(id, act === "disk" ? BAD_DISK : LOSSY)),
          wait: () => this.wait(actMs, signal),
          end: () => this.each([id], () => cluster.setFaults(id, null)),
        });
        break;
      }
      case "wipe":
      case "restore":
        await this.damage(act, ids.find((id) => !this.leaving.has(id)) ?? "", signal);
        break;
      case "stop-all":
        await this.stopAll(ids, signal);
        break;
      case "join":
        await this.join();
        break;
      case "leave":
        await this.leave();
    }
  }

  private async join(): Promise<void> {
    const { comes } = await this.options.cluster.addNode();
    if (comes === null) throw new Error("The plan does not name the joining node");
    this.joined.push(comes);
    this.options.onAct("join", [comes]);
  }

  private async leave(): Promise<void> {
    const id = this.joined.shift();
    if (id === undefined) throw new Error("No node has joined that could leave");
    this.leaving.add(id);
    this.options.onAct("leave", [id]);
    await this.options.cluster.removeNode(id);
  }

  /** Replaces a node's disk by an empty one, or by the copy that was made when the act began. */
  private async damage(act: "wipe" | "restore", id: string, signal: AbortSignal): Promise<void> {
    const { cluster, actMs } = this.options;
    this.isDamaged = true;
    const { data } = cluster.node(id);
    const backup = act === "restore" ? new Backup(data) : null;
    await this.during(act, [id], {
      begin: async () => {
        if (backup === null) return;
        await this.end([id], () => cluster.stop(id));
        await backup.take();
        await cluster.restart(id);
      },
      wait: () => this.wait(actMs, signal),
      end: async () => {
        await this.end([id], () => cluster.kill(id));
        if (backup === null) await cluster.wipe(id);
        else {
          await backup.putBack();
          await cluster.restart(id);
        }
      },
    });
  }

  /** Stops or kills all nodes at the same time, and starts them one after another. */
  private async stopAll(ids: readonly string[], signal: AbortSignal): Promise<void> {
    const { cluster, actMs, random } = this.options;
    const isPowerFailure = random.float() < 0.5;
    await this.during("stop-all", ids, {
      begin: () => this.end(ids, (id) => isPowerFailure ? cluster.kill(id) : cluster.stop(id)),
      wait: () => this.wait(actMs / 4, signal),
      end: async () => {
        const starts: Promise<void>[] = [];
        for (const id of ids) {
          starts.push(this.each([id], () => cluster.restart(id)));
          await this.wait(actMs / ids.length, signal);
        }
        await Promise.all(starts);
      },
    });
  }

  private async end(ids: readonly string[], act: (id: string) => Promise<void>): Promise<void> {
    this.options.onEnding(ids);
    await this.each(ids, act);
  }

  /** Resolves when earlier damage is repaired; false if that takes too long or the soak ends. */
  private async untilRepaired(signal: AbortSignal): Promise<boolean> {
    if (!this.isDamaged) return true;
    const repaired = await untilRedundant(this.options.view, REPAIR_MS_MAX, signal);
    if (repaired) this.isDamaged = false;
    return repaired;
  }

  /** A node that was told to leave may be gone already, or end during the act. */
  private async each(ids: readonly string[], act: (id: string) => Promise<void>): Promise<void> {
    const { cluster } = this.options;
    const isGone = (id: string) => cluster.nodes.every((node) => node.id !== id);
    await Promise.all(ids.map(async (id) => {
      if (isGone(id)) return;
      try {
        await act(id);
      } catch (error) {
        if (!(error instanceof ClusterError) || !this.leaving.has(id) || !isGone(id)) throw error;
      }
    }));
  }

  private async cut(ids: readonly string[], signal: AbortSignal): Promise<void> {
    const { cluster, actMs, onCut } = this.options;
    const half = Math.floor(ids.length / 2);
    const [few, many] = [ids.slice(0, half), ids.slice(half)];
    // One end of each pair drops the messages of both directions.
    const partition = { nodes: many, direction: "both" } as const;
    // A node may not know yet which nodes have joined, or no longer know which have left.
    const settings = this.options.acts.includes("join")
      ? { partition, strangers: many }
      : { partition };
    await this.during("cut", few, {
      begin: () => {
        onCut(true);
        return this.each(few, (id) => cluster.setFaults(id, settings));
      },
      wait: () => this.wait(actMs, signal),
      end: () => this.each(few, (id) => cluster.setFaults(id, null)),
    });
    onCut(false);
  }

  private async during(
    act: FaultAct,
    nodes: readonly string[],
    { begin, wait, end }: Record<"begin" | "wait" | "end", () => Promise<unknown>>,
  ): Promise<void> {
    const { cluster, onAct, onDisturbed } = this.options;
    const affected = act === "cut" ? cluster.nodes.map(({ id }) => id) : nodes;
    onAct(act, nodes);
    onDisturbed(affected);
    await begin();
    await wait();
    await end();
    onDisturbed(affected);
  }

  private wait(ms: number, signal: AbortSignal): Promise<void> {
    return waitAbout(ms, this.options.random, signal);
  }
}
