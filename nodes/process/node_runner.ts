/**
 * Runs the node of a process. `start_inquiry.ts` finds out how the node may start, and this file
 * starts it.
 *
 * Some facts emerge only while the node is serving: another cluster claims it, its disk is an
 * outdated backup, or its peers know it at another address. The node then stops and boots again
 * within the same process.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { VariableReport } from "../config/variables.ts";
import type { NodeService } from "../host/node_service.ts";
import { CLAIM_MS } from "../host/peer_contacts.ts";
import { onSlowConnections } from "../rpc/http2/steps.ts";
import { isFile } from "../storage/disk/kv_file.ts";
import { askCluster, askClusterOf } from "./ask_peers.ts";
import { type ClaimFacts, reactToClaim } from "./claims.ts";
import {
  belongsTo,
  hasCluster,
  mayLearnFrom,
  membershipIn,
  type PeerAnswer,
} from "./cluster_choice.ts";
import { logReading } from "./credentials.ts";
import { CredentialsWatch } from "./credentials_watch.ts";
import { type DiskMemory, readMemory, remember } from "./disk_memory.ts";
import { ID_DEFAULT, type NodeFlags } from "../config/flags.ts";
import { KnownPeersFile, type NotedClaim } from "./known_peers.ts";
import { ListedStrangers } from "./listed_strangers.ts";
import { type NodeLog, type NodeOptions, type RunningNode, startNode } from "./node.ts";
import { openNodeStore, outdatedError } from "./node_store.ts";
import { ownAddress, PORT_DEFAULT, portOf } from "../config/own_address.ts";
import { untilHostResolves } from "./own_url.ts";
import type { StopPace } from "./shutdown.ts";
import { decideStart, type NodeSetup } from "./start_decision.ts";
import { StartError } from "./start_error.ts";
import { type Findings, StartInquiry } from "./start_inquiry.ts";
import { openWaitingServer, type WaitingServer } from "./waiting_server.ts";

interface RunnerOptions extends NodeOptions {
  readonly flags: NodeFlags;
  /** The content of `--initial-config`. */
  readonly file: InitialClusterConfig | undefined;
  readonly variables: VariableReport;
  readonly openLog: (id: string) => NodeLog;
  /** Called each time the node has started, including after a restart within the process. */
  readonly onStarted: (node: RunningNode, log: NodeLog) => void;
  /** Called when the node cannot start, or has stopped and cannot start again. */
  readonly onFailed: (error: unknown) => void;
}

/** The time between two checks for peers that `--peers` lists at a new address. */
const MOVED_PEERS_POLL_MS = 2_000;
/** The minimum time between two checks of the same caller's claim on this node. */
const CHECK_AGAIN_MS = 1_000;

export class NodeRunner {
  flags: NodeFlags;
  log: NodeLog;
  readonly knownPeers: KnownPeersFile;
  private readonly inquiry = new StartInquiry(this);
  private readonly credentials: CredentialsWatch;
  /** The running node; null while it is starting. */
  private node: RunningNode | null = null;
  private waiting: WaitingServer | null = null;
  private starting: Promise<void> = Promise.resolve();
  private isStopping = false;
  /** The URLs of the callers whose claims are being checked, or were checked a moment ago. */
  private readonly claimants = new Set<string>();
  /**
   * The claim because of which the node refuses clients, and the timer that ends it; null if there
   * is none.
   */
  private noted:
    | { readonly claim: NotedClaim; readonly timer: ReturnType<typeof setTimeout> }
    | null = null;
  private hasCorrectedAddress = false;

  constructor(public options: RunnerOptions) {
    this.flags = options.flags;
    this.knownPeers = new KnownPeersFile(options.kv);
    this.log = options.openLog(this.likelyId);
    this.credentials = new CredentialsWatch(options.flags, options, {
      log: () => this.log,
      url: () => this.node?.service.self.url ?? this.flags.url,
      use: (credentials) => {
        (this.node ?? this.waiting)?.useCredentials(credentials);
        this.options = { ...this.options, ...credentials };
      },
    });
  }

  start(): void {
    const { log, options: { variables, onFailed } } = this;
    if (variables.summary !== null) log.info(variables.summary);
    for (const { text } of variables.warnings) log.warn(text, { event: "unknown-variable" });
    logReading(this.options, log);
    onSlowConnections((message) => this.log.info(message, { event: "slow-connection" }));
    this.starting = this.credentials.requireHandshake()
      .then(() => untilHostResolves(this.flags, log))
      .then(() => this.inquiry.requireExpectedDisk())
      .then(() => this.boot({}))
      .catch(onFailed);
  }

  /**
   * Stops the node. Does not wait for a node that is still starting, which has not told anybody
   * anything yet.
   */
  async stop(pace: StopPace): Promise<void> {
    this.isStopping = true;
    await this.node?.announce();
    await this.node?.stop(pace);
  }

  /** Lets load balancers move away from the node, and then stops it. */
  async drainAndStop(drainMs: number | undefined): Promise<void> {
    this.isStopping = true;
    await this.node?.drain(drainMs);
    await this.stop("planned");
  }

  /**
   * Reloads the files of the secret, the token and the certificates. If any file is bad, all old
   * values stay.
   */
  reload(): void {
    this.credentials.reload();
  }

  /** The node's id as far as it can be known without opening the store. */
  get likelyId(): string {
    return this.flags.id ?? this.knownPeers.read().id ?? ID_DEFAULT;
  }

  private async boot({ claim, moved, outdated }: Findings): Promise<void> {
    const opened = await openNodeStore({
      kv: this.options.kv,
      link: this.flags.kv,
      keysMax: this.options.keysMax,
      id: this.likelyId,
      log: this.log,
      file: this.options.file,
      outdated,
      isUnused: claim !== undefined,
      whyNoRefill: () => this.inquiry.whyNoRefill(),
    });
    const { store } = opened;
    try {
      const stored = await readMemory(store);
      // Check again, because a volume may have been mounted since the check before the opening.
      await this.inquiry.requireExpectedDisk(stored);
      const disk = claim === undefined ? stored : { ...stored, holdsWrites: false };
      const veto = this.inquiry.vetoOf(opened);
      const waiting = await this.openWhileWaiting(disk, veto);
      this.waiting = waiting;
      // The credentials may have been reloaded while the port was being opened.
      waiting?.useCredentials(this.options);
      const setup = await this.inquiry.decide(veto, disk, { claim, moved }, waiting).finally(() =>
        waiting?.close()
      );
      if (setup.self.id !== this.likelyId) this.log = this.options.openLog(setup.self.id);
      await this.credentials.logWarning(setup.self.url);
      const { log } = this;
      const strangers = new ListedStrangers();
      this.node = await startNode(this.options, {
        store,
        setup,
        log,
        warnings: (namesKeys) => [
          ...opened.warnings(namesKeys),
          ...strangers.warnings,
          ...this.options.variables.warnings,
          ...this.credentials.warnings,
        ],
        certificates: () => this.credentials.certificates,
        onStranger: (url) => this.checkClaim(url, { ...disk, ...setup.remembered }),
        onService: (service) => {
          if (outdated !== undefined && claim === undefined) service.restores.onRolledBack();
          this.watch(service, setup);
        },
      }, () => remember(store, disk, setup.remembered));
      // The credentials may have been reloaded during the start.
      this.node.useCredentials(this.options);
      for (const warning of setup.warnings) log.warn(warning);
      if (setup.role === "founder" && this.flags.peers !== undefined) {
        log.info(`founded a cluster of ${this.flags.peers.map(({ id }) => id).join(", ")}`);
      }
      const { service } = this.node;
      const started = { ...disk, ...setup.remembered };
      this.findMovedPeers(service, started).catch(this.options.onFailed);
      strangers.watch(service, this.flags.peers ?? [], started, log).catch(this.options.onFailed);
    } catch (error) {
      await store.close();
      throw error;
    }
    this.options.onStarted(this.node, this.log);
  }

  /**
   * Opens the port of a node that may have to wait for its peers, because of `--peers` or
   * `--cluster-id`. Returns null for any other node, and for one that does not know its port yet.
   */
  private async openWhileWaiting(
    disk: DiskMemory,
    veto: string | null,
  ): Promise<WaitingServer | null> {
    const { flags } = this;
    const mayWait = flags.clusterId === undefined
      ? flags.peers !== undefined && !hasCluster({ flags, disk }, this.likelyId)
      : disk.fixed === null;
    if (!mayWait) return null;
    // Do not open the port if the start will be refused whatever the peers say.
    const facts = this.inquiry.factsOf(disk, undefined);
    const decision = decideStart(facts);
    if (decision.kind === "refuse") throw new StartError(decision.reason);
    const { likelyId: id, knownPeers, log } = this;
    const url = facts.file?.members.find((member) => member.id === id)?.url;
    // A member without a port in its flags takes the one at which its cluster knows it. The default
    // port may then be that of another node.
    const hasPort = Boolean(flags.port) || (flags.peers ?? url) !== undefined ||
      (flags.url !== undefined && portOf(flags.url) === PORT_DEFAULT);
    if (!hasPort && this.inquiry.knownUrls.length > 0) return null;
    if (flags.port === 0) this.flags = { ...flags, port: url ? portOf(url) : facts.freePort };
    const address = ownAddress(this.flags, disk.lastStart?.address ?? { ...url && { url } });
    return await openWaitingServer(this.options, address, { id, flags, knownPeers, log, veto });
  }

  /**
   * Finds peers that have moved to the address that `--peers` lists. If members move at the same
   * time, each calls the other's old address, and they never meet. So this node asks at the listed
   * address. If the peer confirms its move there, the node restarts to adopt the peer's new entry.
   */
  private async findMovedPeers(service: NodeService, disk: DiskMemory): Promise<void> {
    const entryOf = (id: string) => {
      const { initialConfig, replica: { durableMembership: state } } = service;
      return membershipIn({ initialConfig, state }, id).entry(id);
    };
    let moved = this.flags.peers?.filter(({ id }) => id !== service.boot.self) ?? [];
    while (this.node?.service === service && !this.isStopping) {
      moved = moved.filter(({ id, url }) =>
        service.members.some((member) => member.id === id && member.url !== url)
      );
      if (moved.length === 0) return;
      const answers = await Promise.all(moved.map(({ url }) => askCluster(url, this.options)));
      // Wait first: a peer that can still call this node will announce its new address by itself.
      await pause(MOVED_PEERS_POLL_MS);
      const found = moved.find(({ id, url }, i) => {
        const answer = answers[i];
        if (answer?.kind !== "cluster" || !belongsTo(disk, answer)) return false;
        if (!mayLearnFrom(answer, { flags: this.flags, disk }, service.boot.self)) return false;
        const entry = membershipIn(answer, id).entry(id);
        return entry?.member.url === url && entry.version > (entryOf(id)?.version ?? 0);
      });
      if (found === undefined) continue;
      const findings = { moved: answers[moved.indexOf(found)] };
      return this.restart(service, `'${found.id}' has moved to ${found.url}`, () => findings);
    }
  }

  private watch(service: NodeService, { self, role, remembered }: NodeSetup): void {
    const hasJoined = remembered.initialConfig.members[0]?.id !== self.id;
    const notePeers = () => {
      const urls = service.members.filter(({ id }) => id !== self.id).map(({ url }) => url);
      this.knownPeers.write({ id: self.id, urls, hasJoined, claim: this.noted?.claim });
    };
    const { id, claim } = this.knownPeers.read();
    if (id === self.id && claim?.url === self.url && service.peerIds.length === 0) {
      this.refuseClients(service, claim.claimant);
    }
    notePeers();
    service.onMembership(() => {
      notePeers();
      // The cluster may have a newer entry for this member than its disk had. That entry then wins
      // over the URL that the node announced, and a restart announces the URL again.
      const isMisplaced = role === "member" && service.self.url !== self.url;
      if (!isMisplaced || this.hasCorrectedAddress) return;
      this.hasCorrectedAddress = true;
      this.restart(service, `its peers know it as ${service.self.url}`, () => ({}));
    });
    service.host.observe((observation) => {
      if (observation.type === "reverted") this.restart(service, observation.reason, () => ({}));
      if (observation.type !== "disk-outdated") return;
      const { reason, refillable } = observation;
      this.restart(service, reason, () => {
        if (!refillable) throw outdatedError(this.options.kv, reason);
        // Carry the settings and the address over as flags, because the new store will be empty.
        const { host, port, url } = remembered.lastStart.address;
        this.flags = { ...this.flags, id: self.id, host, port, url, config: service.config };
        return { outdated: reason };
      });
    });
  }

  /**
   * Asks a caller from another cluster whether that cluster lists this node, and reacts if it does.
   */
  private async checkClaim(url: string, started: ClaimFacts["disk"]): Promise<void> {
    const service = this.node?.service;
    if (service === undefined || this.claimants.has(url)) return;
    const { store, replica, boot: { self: id } } = service;
    const holdsWrites = () => started.holdsWrites || service.hasAcknowledged;
    const isEmpty = () =>
      store.count() === 0 && replica.recovery.status === "settled" && isFile(this.options.kv);
    this.claimants.add(url);
    const claim = await askClusterOf(id, [url], this.options).catch(() => undefined);
    const peers = claim !== undefined && isEmpty() ? await this.askPeers(service) : null;
    setTimeout(() => this.claimants.delete(url), CHECK_AGAIN_MS);
    if (claim === undefined || this.node?.service !== service) return;
    const membership = { marks: [], ...started.membership, state: replica.durableMembership };
    const disk = { ...started, membership, holdsWrites: holdsWrites() };
    const emptiness = { isEmpty: peers !== null && isEmpty(), peers: peers ?? [] };
    const facts = { ...this.inquiry.factsOf(disk, claim), disk, answer: claim, ...emptiness };
    const why = `the cluster of ${url} lists it as a member, and it holds no writes of its own`;
    // The callbacks check the store again, because a request may still succeed while the node
    // stops.
    switch (reactToClaim(facts, id)) {
      case "follow":
        return this.restart(service, why, () => holdsWrites() ? {} : { claim });
      case "start-over":
        return this.restart(service, why, () => {
          if (!isEmpty()) return {};
          this.flags = { ...this.flags, id, ...started.lastStart?.address };
          return { claim, outdated: why };
        });
      case "refuse-clients":
        return this.refuseClients(service, url);
      case "report":
        return service.contacts.onClaim(url);
    }
  }

  private askPeers(service: NodeService): Promise<PeerAnswer[]> {
    const peers = service.members.filter(({ id }) => id !== service.boot.self);
    return Promise.all(peers.map(({ url }) => askCluster(url, this.options)));
  }

  /**
   * Makes the node refuse clients because another cluster claims it. The claim is also saved in a
   * file while it lasts, so that a restart does not end it.
   */
  private refuseClients({ contacts, self: { id, url } }: NodeService, claimant: string): void {
    const note = (noted: typeof this.noted): void => {
      if (this.noted !== null) clearTimeout(this.noted.timer);
      this.noted = noted;
      this.knownPeers.write({ ...this.knownPeers.read(), id, claim: noted?.claim });
    };
    const timer = setTimeout(() => note(null), CLAIM_MS);
    Deno.unrefTimer(timer);
    note({ claim: { claimant, url }, timer });
    contacts.onClaim(claimant);
  }

  /**
   * Stops the node and boots it again. `findings` is called in between, and returns what the next
   * boot should know.
   */
  private restart(service: NodeService, why: string, findings: () => Findings): void {
    this.starting = this.starting.then(async () => {
      const { node } = this;
      if (node?.service !== service || this.isStopping) return;
      await node.stop("prompt");
      if (this.isStopping) return;
      this.node = null;
      const found = findings();
      this.log.warn(`'${service.boot.self}' starts again: ${why}`);
      this.flags = { ...this.flags, port: Number(new URL(node.url).port) || this.flags.port };
      await this.boot(found);
    }).catch(this.options.onFailed);
  }
}
