/**
 * A cluster that is set up as an operator would on several machines, without the launcher. There
 * are two ways:
 *
 * - n1 creates the cluster, and the other nodes join with `--join`, one after another.
 * - As few nodes as the quorums allow create it together with `--peers` and `admin init`, and the
 *   others join with the same list.
 */
import { makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { type ClusterConfig, fixedPart } from "../../lib/dynamo/types/config.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { flagOf } from "../../lib/config/cluster_settings.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { ClusterClient } from "../client/cluster_client.ts";
import { ClusterDirectory } from "../launcher/cluster_directory.ts";
import { HOST } from "../launcher/cluster_ports.ts";
import { ClusterView } from "../client/cluster_view.ts";
import {
  LaunchError,
  type LaunchOptions,
  type NodeChange,
  type NodeProcess,
} from "../launcher/launcher.ts";
import { nodeProgram } from "../launcher/node_program.ts";
import { untilSettled } from "../client/membership_watch.ts";
import { makeInitialConfig, NODES_DEFAULT } from "../../nodes/config/cluster_config_file.ts";
import { freePorts } from "../../nodes/system/ports.ts";
import type { NodeListeners } from "../launcher/supervised_node.ts";
import { HandStartedNode } from "./hand_started_node.ts";

const FOUNDER = "n1";
const JOINS_MS_MAX = 120_000;

interface HandStartOptions
  extends Pick<LaunchOptions, "nodes" | "config" | "weights" | "zones" | "onOutput" | "signal"> {
  /** The path of another version's `cli/node.ts` for the nodes to run. Default: this version. */
  readonly program?: string | undefined;
  /**
   * True to start all nodes with `--peers`. If every node would be on that list, one more node is
   * added that is not.
   */
  readonly hasList?: boolean;
}

export class HandStartedCluster {
  private readonly members = new Map<string, HandStartedNode>();
  /** The nodes that the list in `--peers` names. */
  readonly listed: HandStartedNode[] = [];
  /**
   * The *strangers*: nodes that have each created a separate cluster, under the founding node's id.
   */
  private readonly strangers: HandStartedNode[] = [];
  private readonly listeners = new Set<(change: NodeChange) => void>();
  private readonly secret = crypto.randomUUID();
  readonly client = new ClusterClient({ secret: this.secret });
  /**
   * The flags with the settings of the founding node, or null if it gets its settings from a file.
   */
  private founderFlags: readonly string[] | null = null;

  private constructor(
    private readonly options: HandStartOptions,
    /** The cluster's settings, and the weights and zones that the members join with. */
    readonly initialConfig: Pick<InitialClusterConfig, "config" | "members">,
    private readonly directory: ClusterDirectory,
    private readonly program: string,
  ) {}

  /**
   * Starts the cluster, and resolves when all nodes have their ranges. Throws `ConfigError` or
   * {@link LaunchError}.
   */
  static async start(options: HandStartOptions): Promise<HandStartedCluster> {
    const urls = Array.from({ length: options.nodes ?? NODES_DEFAULT }, () => "");
    const initialConfig = makeInitialConfig(options, urls);
    const program = options.program ?? await nodeProgram();
    const directory = await ClusterDirectory.open();
    const cluster = new HandStartedCluster(options, initialConfig, directory, program);
    try {
      await cluster.begin();
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  get id(): string {
    return this.initialConfig.config.cluster;
  }

  get secretFile(): string {
    return this.directory.secretFile;
  }

  get nodes(): NodeProcess[] {
    return [...this.members.values()].map((node) => node.process);
  }

  get founder(): HandStartedNode {
    return this.member(FOUNDER);
  }

  node(id: string): NodeProcess {
    return this.member(id).process;
  }

  member(id: string): HandStartedNode {
    const node = this.members.get(id);
    if (node === undefined) throw new LaunchError("unfit", `There is no node '${id}'`);
    return node;
  }

  /** Calls `listener` at every change of a member's state. Returns a function that unsubscribes it. */
  onChange(listener: (change: NodeChange) => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** Starts a member with its usual command line. */
  async start(node: HandStartedNode): Promise<void> {
    const { weight = 1, zone } = this.initialConfig.members.find(({ id }) => id === node.id) ?? {};
    const { initialConfigFile } = this.directory;
    const own = { weight: weight === 1 ? undefined : weight, zone };
    if (this.listed.length > 0) {
      const peers = this.listed.map(({ id, url }) => `${id}=${url}`).join(",");
      return await node.start([...this.settingFlags, ...flagsOf({ peers, ...own })]);
    }
    await node.start(
      node.id === FOUNDER
        // `--url` overrides the file, which has the founding node's original address.
        ? this.founderFlags ?? ["--initial-config", initialConfigFile, "--url", node.url]
        : flagsOf({ join: this.founder.url, ...own }),
    );
  }

  /**
   * Starts a node with the next id, and lets it join. Data may still be moving when this resolves.
   */
  async join(program = this.program): Promise<HandStartedNode> {
    const node = this.addMember(program);
    await this.start(node);
    return node;
  }

  /** Waits until all members agree on the ring, and no range moves. Throws {@link LaunchError}. */
  async untilJoined(): Promise<void> {
    const signal = this.options.signal ?? new AbortController().signal;
    const { settled } = await untilSettled(new ClusterView(this), () => true, JOINS_MS_MAX, signal);
    if (!settled) throw new LaunchError("failed", `The joins took over ${JOINS_MS_MAX} ms`);
  }

  /**
   * Creates, but does not start, a node with the founding node's id, the cluster's secret and no
   * data.
   */
  newStranger(): HandStartedNode {
    const name = `stranger${this.strangers.length + 1}`;
    const stranger = this.newNode(FOUNDER, name, this.founder.program, () => {});
    this.strangers.push(stranger);
    return stranger;
  }

  /** The flags that create a cluster with the same name and fixed settings as this one. */
  get foundingFlags(): string[] {
    return flagsOf(fixedPart(this.initialConfig.config));
  }

  /** Ends every node and removes the data. */
  async close(): Promise<void> {
    const nodes = [...this.members.values(), ...this.strangers];
    await Promise.all(nodes.map((node) => node.end("SIGKILL")));
    this.directory.close();
  }

  private async begin(): Promise<void> {
    const { initialConfig: { config, members }, options } = this;
    await Deno.writeTextFile(this.secretFile, this.secret, { mode: 0o600 });
    await (options.hasList === true ? this.foundTogether(config) : this.foundAlone(config));
    while (this.members.size < Math.max(members.length, this.listed.length + 1)) {
      options.signal?.throwIfAborted();
      await this.join();
    }
    await this.untilJoined();
  }

  private get settingFlags(): string[] {
    const { cluster, n } = this.initialConfig.config;
    return flagsOf({ ...this.options.config, cluster, n });
  }

  private async foundTogether({ r, w, pr, pw }: ClusterConfig): Promise<void> {
    while (this.listed.length < Math.max(r, w, pr, pw)) {
      this.listed.push(this.addMember(this.program));
    }
    const starts = this.listed.map((node) => this.start(node));
    await this.client.initDuring(this.founder, Promise.all(starts));
  }

  private async foundAlone(config: ClusterConfig): Promise<void> {
    const { weights, zones } = this.options;
    const founder = this.addMember(this.program);
    if (weights === undefined && zones === undefined) this.founderFlags = this.settingFlags;
    else await this.writeInitialConfig(config, founder);
    await this.start(founder);
  }

  private async writeInitialConfig(config: ClusterConfig, { id, url }: HandStartedNode) {
    const { weight = 1, zone } = this.initialConfig.members[0] ?? {};
    const member = zone === undefined ? { id, weight } : { id, weight, zone };
    // This is the seed from which a node started with flags draws its ring, so a separate cluster
    // started with flags gets the same ring.
    const random = SeededRandom.from(`${config.cluster}/${id}`).child("ring");
    const ring = makeInitialRing([member], config, random);
    const initialConfig: InitialClusterConfig = { config, members: [{ ...member, url }], ring };
    await Deno.writeTextFile(this.directory.initialConfigFile, JSON.stringify(initialConfig));
  }

  private addMember(program: string): HandStartedNode {
    const id = `n${this.members.size + 1}`;
    const member = this.newNode(id, id, program, (node, before) => {
      for (const listener of this.listeners) listener({ node, before });
    });
    this.members.set(id, member);
    return member;
  }

  private newNode(
    id: string,
    name: string,
    program: string,
    onState: NodeListeners["onState"],
  ): HandStartedNode {
    const files = { directory: this.directory.nodeDirectory(name), secretFile: this.secretFile };
    const onOutput = (_: string, line: string) => this.options.onOutput?.(name, line);
    return new HandStartedNode(id, freePort(), program, files, { onState, onOutput });
  }
}

export function freePort(): number {
  return freePorts(HOST, 1)[0] as number;
}

function flagsOf(settings: object): string[] {
  return Object.entries(settings).flatMap(([name, value]) => {
    const flag = flagOf(name);
    if (value === false) return [name === "sloppy" ? "--strict" : flag.replace("--", "--no-")];
    if (value === undefined) return [];
    return value === true ? [flag] : [flag, `${value}`];
  });
}
