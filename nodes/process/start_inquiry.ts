/** Gathers the facts for `start_decision.ts` from a node's peers, until they allow a start. */
import { setTimeout as pause } from "node:timers/promises";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { waitingAdvice } from "../../lib/health/waiting.ts";
import type { NodeFlags } from "../config/flags.ts";
import { HOST_DEFAULT } from "../config/own_address.ts";
import { freePortOn } from "../system/ports.ts";
import {
  askCluster,
  askClusterOf,
  identityAt,
  type NoRefill,
  OPTIONAL_ANSWER_MS,
  whyNoRefill,
} from "./ask_peers.ts";
import { membershipIn, type PeerAnswer, type StartFacts } from "./cluster_choice.ts";
import { type DiskMemory, previewMemory } from "./disk_memory.ts";
import { answersOf, whyOtherDisk } from "./expected_cluster.ts";
import { candidateOf, NO_CLUSTER_LISTED } from "./founding.ts";
import type { KnownPeersFile } from "./known_peers.ts";
import type { NodeLog, NodeOptions } from "./node.ts";
import type { NodeStore } from "./node_store.ts";
import { requireOwnUrl } from "./own_url.ts";
import { decideStart, type NodeSetup } from "./start_decision.ts";
import { StartError } from "./start_error.ts";
import type { WaitingServer } from "./waiting_server.ts";

const ASK_AGAIN_MS = 250;

/** What a running node has found out that made it restart, as input for its next boot. */
export interface Findings {
  /**
   * The answer of another cluster's member that claims this node. It is set only if the node has
   * acknowledged no write.
   */
  readonly claim?: PeerAnswer | undefined;
  /**
   * The answer of a peer that has moved. It is kept because that peer may be restarting too, and
   * may not answer again.
   */
  readonly moved?: PeerAnswer | undefined;
  /** If set, the store's file must be set aside for this reason. */
  readonly outdated?: string;
}

/**
 * The state of the `NodeRunner`. It can change while the node waits, as when credentials are
 * reloaded.
 */
interface RunnerState {
  readonly flags: NodeFlags;
  readonly options: NodeOptions & { readonly file: InitialClusterConfig | undefined };
  readonly log: NodeLog;
  readonly knownPeers: KnownPeersFile;
  readonly likelyId: string;
}

export class StartInquiry {
  constructor(private readonly runner: RunnerState) {}

  /**
   * Throws {@link StartError} if `--cluster-id` rules the store out. Without `opened`, it reads the
   * store without opening it.
   */
  async requireExpectedDisk(opened?: DiskMemory): Promise<void> {
    const { flags: { clusterId }, options } = this.runner;
    if (clusterId === undefined) return;
    const disk = opened ?? await previewMemory(options.kv);
    if (disk === null) return;
    const facts = this.factsOf(disk, undefined);
    if (whyOtherDisk(facts, clusterId) === null) return;
    const why = whyOtherDisk({ ...facts, answers: await this.askAll() }, clusterId);
    if (why !== null) throw new StartError(why);
  }

  /**
   * Returns the sign that this node's cluster exists although its store is empty; null if there is
   * none. A new cluster in that one's place would report its keys as absent.
   */
  vetoOf({ isReplacement }: NodeStore): string | null {
    const { flags: { clusterId, restored }, likelyId, knownPeers } = this.runner;
    if (clusterId !== undefined) return `waiting for the cluster of its --cluster-id ${clusterId}`;
    if (restored !== undefined) return `waiting for the restore of its --restored ${restored}`;
    const { id, urls, hasJoined } = knownPeers.read();
    const wasJoined = hasJoined === true && id === likelyId && urls.length > 0;
    if (!isReplacement && !wasJoined) return null;
    return `waiting for a peer of '${likelyId}' to answer, as its store is empty. To create a new ` +
      `cluster instead, delete ${knownPeers.path} and start again`;
  }

  /** Asks the peers until the node may start, and returns its setup. Throws {@link StartError}. */
  async decide(
    veto: string | null,
    disk: DiskMemory,
    findings: Findings,
    waiting: WaitingServer | null,
  ): Promise<NodeSetup> {
    const { options, likelyId, flags: { peers, clusterId } } = this.runner;
    const logged = new Set<string>();
    const logOnce = (text: string, topic = text) => {
      if (!logged.has(topic)) this.runner.log.info(text);
      logged.add(topic);
    };
    while (true) {
      // Only answers that are given after the request of `admin init` may lead to a founding.
      const isInitAsked = waiting?.isInitAsked === true;
      const facts = await this.gatherFacts(disk, findings, waiting);
      let decision = decideStart(facts);
      if (decision.kind === "start" && decision.formerUrl !== null) {
        decision = decideStart({
          ...facts,
          occupant: await identityAt(decision.formerUrl, options),
        });
      }
      if (decision.kind === "refuse") throw new StartError(decision.reason);
      if (decision.kind === "start" && decision.role === "founder") {
        const why = waiting?.whyNoFounding() ?? (veto === null ? null : { reason: veto });
        const wait = why ?? (peers === undefined || isInitAsked ? null : NO_CLUSTER_LISTED);
        if (wait !== null) decision = { kind: "wait", ...wait };
      }
      if (decision.kind === "start") {
        if (waiting === null || waiting.candidate === null) {
          const { flags, log } = this.runner;
          await requireOwnUrl(decision, { flags, disk, log }, this.runner.options);
          waiting?.answerInit({ created: decision.role === "founder" });
          return decision;
        }
        // Withdraw as a candidate, and ask again before starting. Otherwise this could happen:
        //
        // 1. n1 founds a cluster, and answers this node with it.
        // 2. n1 loses its disk, asks this node, and hears that it is still a candidate.
        // 3. n1 founds a second cluster, while this node starts in the first.
        waiting.candidate = null;
        continue;
      }
      if (isInitAsked) waiting?.answerInit(decision);
      // A node with `--cluster-id` takes its settings from its cluster, so it has none to compare.
      if (waiting !== null && clusterId === undefined) {
        waiting.candidate = candidateOf(this.runner.flags, likelyId, disk.dataId);
        const url = peers?.find(({ id }) => id === likelyId)?.url;
        if (veto !== null) logOnce(veto);
        else if (url !== undefined && waiting.callers.length === 0) {
          logOnce(`waiting for a cluster, as ${options.kv} is empty. ${waitingAdvice(url)}`);
        }
      }
      logOnce(decision.reason, decision.topic);
      await pause(ASK_AGAIN_MS);
    }
  }

  /** Asks the peers once, and returns everything that `decideStart` needs. */
  private async gatherFacts(
    disk: DiskMemory,
    { claim, moved }: Findings,
    waiting: WaitingServer | null,
  ): Promise<StartFacts> {
    if (this.runner.flags.clusterId !== undefined && disk.fixed === null) {
      const [answers, callers] = await Promise.all([this.askAll(), this.askCallers(waiting)]);
      const unasked = callers.filter(({ url }) => !answers.some((answer) => answer.url === url));
      return { ...this.factsOf(disk, undefined), answers, callers: unasked };
    }
    if (this.runner.flags.peers === undefined) {
      return this.factsOf(disk, claim ?? await this.ask(disk));
    }
    const facts = this.factsOf(disk, undefined);
    const ofMoved = moved ? [moved] : [];
    const answers = claim ? [claim] : [...await this.askListed(waiting !== null), ...ofMoved];
    return { ...facts, answers, callers: await this.askCallers(waiting) };
  }

  private get listedUrls(): string[] {
    const { flags, likelyId } = this.runner;
    return flags.peers?.filter(({ id }) => id !== likelyId).map(({ url }) => url) ?? [];
  }

  /**
   * Asks the nodes in `--peers` for their cluster. If `needsAnswer`, it also asks the peers that
   * the node had before its store was lost.
   */
  private askListed(needsAnswer: boolean): Promise<PeerAnswer[]> {
    const { knownPeers, options: usual } = this.runner;
    const urls = new Set([...this.listedUrls, ...needsAnswer ? knownPeers.read().urls : []]);
    const options = { ...usual, ...!needsAnswer && { timeoutMs: OPTIONAL_ANSWER_MS } };
    return Promise.all([...urls].map((url) => askCluster(url, options)));
  }

  private askCallers(waiting: WaitingServer | null): Promise<PeerAnswer[]> {
    const urls = waiting?.callers.flatMap(({ url }) => url ?? []) ?? [];
    return Promise.all(urls.map((url) => askCluster(url, this.runner.options)));
  }

  factsOf(disk: DiskMemory, answer: PeerAnswer | undefined): StartFacts {
    const { options: { file, secret, kvToken } } = this.runner;
    const id = this.runner.flags.id ?? disk.fixed?.id ?? this.runner.likelyId;
    const flags = { ...this.runner.flags, id };
    const freePort = flags.port === 0 ? freePortOn(flags.host ?? HOST_DEFAULT) : 0;
    const hasSecret = secret !== null;
    const hasKvToken = kvToken !== null;
    return { flags, hasSecret, hasKvToken, disk, file, answer, freePort };
  }

  /**
   * Asks the node at `--join` for its cluster. If that gives none, and the node has neither
   * `--initial-config` nor a stored membership, it asks the peers that the node had with an earlier
   * store.
   */
  private async ask(disk: DiskMemory): Promise<PeerAnswer | undefined> {
    const { flags: { join }, options } = this.runner;
    const joined = join === undefined ? undefined : await askCluster(join, options);
    if (joined?.kind === "cluster" || options.file !== undefined || disk.membership !== null) {
      return joined;
    }
    const { likelyId, knownPeers } = this.runner;
    return await askClusterOf(likelyId, knownPeers.read().urls, options) ?? joined;
  }

  /** The URLs of all other nodes that the flags or the file beside the store name. */
  get knownUrls(): string[] {
    const { likelyId: id, flags: { join }, options, knownPeers } = this.runner;
    const listed = options.file?.members.filter((member) => member.id !== id) ?? [];
    const urls = new Set([
      ...join === undefined ? [] : [join],
      ...listed.map(({ url }) => url),
      ...this.listedUrls,
      ...knownPeers.read().urls,
    ]);
    return [...urls];
  }

  private askAll(): Promise<PeerAnswer[]> {
    return Promise.all(this.knownUrls.map((url) => askCluster(url, this.runner.options)));
  }

  async whyNoRefill(): Promise<NoRefill | null> {
    const { likelyId: id, flags: { clusterId }, options } = this.runner;
    if (this.knownUrls.length === 0) {
      return { reason: "the node knows no peer to refill it", isFinal: true };
    }
    const cluster = clusterId === undefined
      ? await askClusterOf(id, this.knownUrls, options)
      : answersOf(clusterId, await this.askAll())
        .find((answer) => membershipIn(answer, id).isActive(id));
    if (cluster !== undefined) return await whyNoRefill(id, cluster, options);
    return { reason: `no peer answers that knows '${id}'`, isFinal: options.file?.config.n === 1 };
  }
}
