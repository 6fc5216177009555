/**
 * A running node: the replica with its host loop, store, peers and RPC server. The server that listens
 * on the network (`node.ts`) and the REST interface (`rest.ts`) use it.
 */
import type { Membership } from "../../lib/dynamo/membership/membership.ts";
import { Replica } from "../../lib/dynamo/replica.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClientReply, ClientRequest } from "../../lib/dynamo/types/client_messages.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Member, MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import { Backlog } from "../../lib/health/backlog.ts";
import { overdueWarnings } from "../../lib/health/backlog_words.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { Faults } from "../faults/faults.ts";
import { FaultyCaller, FaultyListener } from "../faults/faulty_calls.ts";
import { FaultyStore } from "../faults/faulty_store.ts";
import type { ContextTokens } from "../codec/context_token.ts";
import { RpcClient } from "../rpc/client.ts";
import { KnownValueCaller } from "../rpc/known_values.ts";
import { envelopeOf } from "../rpc/messages.ts";
import { greetNode } from "../rpc/one_shot_call.ts";
import type { PeerCaller } from "../rpc/peer_caller.ts";
import { RpcServer } from "../rpc/server.ts";
import type { RecordStore } from "../storage/storage.ts";
import { DurableMembership } from "./durable_membership.ts";
import { EventStream } from "./event_stream.ts";
import { copyWarnings, lostRecordWarnings, siblingWarnings, twinWarnings } from "./fitness.ts";
import { ForwardVerdicts } from "./forward_verdicts.ts";
import { Host } from "./host.ts";
import { KeyLimit } from "./key_limit.ts";
import { KvGate } from "./kv_gate.ts";
import { clockWarnings } from "./clock_warnings.ts";
import { lossWarnings, ownLosses } from "./loss.ts";
import { clusterIdsOf, openMethodsOf } from "./node_identity.ts";
import { PeerContacts } from "./peer_contacts.ts";
import { callBack, Reachability } from "./reachability.ts";
import { Readiness } from "./readiness.ts";
import { RequestMeter } from "./request_meter.ts";
import { RestoreWatch } from "./restore_watch.ts";
import type { JoinAttributes, ServiceOptions } from "./service_options.ts";
import { TransferWatch } from "./transfer_watch.ts";
import { nowMicros } from "./wall_clock.ts";

/**
 * A client can ask for a longer timeout than the default. A peer is assumed to wait for its call at
 * most this many times the default.
 */
const TIMEOUT_FACTOR_MAX = 2;
/** How often the node polls its readiness, transfers, restore and token gate, in milliseconds. */
const POLL_MS = 250;

export class NodeService {
  readonly initialConfig: InitialClusterConfig;
  /**
   * This node as described at its start. The membership may have other attributes for it; see
   * `self`.
   */
  private readonly started: Member;
  readonly boot: Boot;
  readonly store: RecordStore;
  readonly replica: Replica;
  readonly host: Host;
  readonly peers: RpcClient;
  /** Calls a peer as the replica does, through any injected faults. */
  readonly caller: PeerCaller;
  /**
   * The wrapper that injects latency, loss and faults into calls to peers; null if none can be
   * injected.
   */
  private readonly calls: FaultyCaller | null;
  readonly rpc: RpcServer;
  readonly tokens: ContextTokens;
  readonly events: EventStream;
  /** The injected faults; null unless the node was started with permission to inject faults. */
  readonly faults: Faults | null;
  readonly meter = new RequestMeter();
  readonly keyLimit: KeyLimit;
  private readonly durable: DurableMembership;
  readonly contacts: PeerContacts;
  readonly gate: KvGate;
  readonly reachability: Reachability;
  readonly restores: RestoreWatch;
  readonly readiness = new Readiness(this);
  private readonly forwards = new ForwardVerdicts(this);
  private readonly transfers = new TransferWatch(this);
  private readonly lastBacklog: Backlog;
  private readonly membershipListeners = new Set<() => void>();
  private readonly closers: { close(): void }[] = [];
  private readonly startedAtMs = performance.now();
  state: "serving" | "draining" | "stopping" = "serving";
  /** True once the replica has stopped, and the store is closing or closed. */
  isClosed = false;
  /** True if the node has acknowledged a client's write since it started. */
  hasAcknowledged = false;
  /** The `performance.now()` of the last request for `/ready`. */
  polledAtMs = -Infinity;

  constructor(public options: ServiceOptions) {
    const { initialConfig, store, secret, ca, membership, restored } = options;
    this.initialConfig = initialConfig;
    this.store = store;
    this.started = startedAs(options);
    const hints = [...store.hintCounts()];
    const known = { ...membership && { membership }, ...restored !== undefined && { restored } };
    const ran = store.lastRun && { ranAtMs: store.lastRun.atMs };
    this.boot = { self: this.started.id, ...store.opening, hints, ...known, ...ran };
    const random = SeededRandom.from(options.seed ?? crypto.randomUUID());
    this.gate = new KvGate(this, options.gate ?? { stored: null, isFounder: false });
    this.contacts = new PeerContacts(this, options.contacts);
    this.reachability = new Reachability(this, options.hasMoved === true, options.contacts?.log);
    this.peers = new RpcClient({
      initialConfig,
      boot: this.boot,
      memberOf: this.memberOf,
      secret,
      ca,
      handshake: this.contacts,
    });
    const { self } = this.boot;
    this.faults = options.allowFaults === true ? new Faults(self, random.child("faults")) : null;
    const environment = this.environment(this.faults, random.child("latency"));
    this.calls = environment.calls;
    this.caller = this.contacts.watching(environment.caller);
    this.replica = new Replica(initialConfig, random.child("replica"), this.boot);
    this.host = new Host(
      this.replica,
      environment.store,
      this.caller,
      options.onDefect,
      () => this.onMembershipSaved(),
    );
    this.lastBacklog = new Backlog(this.replica);
    this.keyLimit = new KeyLimit(options.keysMax ?? Infinity, this, options.contacts?.log);
    this.restores = new RestoreWatch(this, options.contacts?.log);
    this.durable = new DurableMembership(initialConfig, this.replica);
    this.rpc = new RpcServer(
      initialConfig,
      envelopeOf(initialConfig, this.boot),
      environment.listener,
      { ...openMethodsOf(this), callBack: (params) => callBack(this, params) },
      this.contacts,
    );
    this.tokens = options.tokens;
    this.events = new EventStream(this.boot.self, (listener) => this.host.watch(listener));
    this.host.observe((observation) => {
      this.meter.observe(observation);
      this.keyLimit.watch();
      this.contacts.observe(observation);
      if (observation.type === "member") this.peers.onMembership();
    });
  }

  /**
   * Returns the network and the disk for the replica, wrapped to inject latency and faults if
   * needed.
   */
  private environment(faults: Faults | null, random: SeededRandom) {
    const { store, initialConfig, memberOf, boot: { self } } = this;
    const inner = new KnownValueCaller(this.peers, store);
    const { legs, zones, loss = 0 } = this.options;
    const listener: FaultyListener["handle"] = (from, request, answer) => {
      this.meter.load.onPeer(request);
      this.reachability.onCall();
      const error = request.method === "forward" && this.forwards.refusalOf(request);
      if (error) answer({ status: "error", error });
      else this.host.peer(from, request, answer);
    };
    const calls = faults === null && (legs ?? zones) === undefined && loss === 0
      ? null
      : new FaultyCaller({ inner, self, memberOf, legs, zones, loss, faults, random });
    if (calls !== null) this.closers.push(calls);
    const caller = calls ?? inner;
    if (faults === null) return { store, calls, caller, listener };
    const disk = new FaultyStore(store, faults);
    const patienceMs = TIMEOUT_FACTOR_MAX * initialConfig.config.timeoutMs;
    const faultyListener = new FaultyListener(self, faults, listener, patienceMs);
    this.closers.push(disk, faultyListener);
    return { store: disk, calls, caller, listener: faultyListener.handle };
  }

  get config(): ClusterConfig {
    return this.initialConfig.config;
  }

  get joinAttributes(): JoinAttributes {
    return this.options.joinAttributes ?? {};
  }

  /** The certificates to trust in addition to the system's, in PEM format. */
  get ca(): string | undefined {
    return this.options.ca;
  }

  get requiresToken(): boolean {
    return Boolean(this.options.kvToken);
  }

  get secret(): string | null {
    return this.options.secret;
  }

  /** Switches to a new secret and CA for all later calls to other nodes. */
  useCredentials(secret: string | null, ca: string | undefined): void {
    if (secret === this.secret && ca === this.ca) return;
    this.options = { ...this.options, secret, ca };
    this.peers.useCredentials(secret, ca);
    this.contacts.refusals.onNewCredentials();
  }

  /**
   * This node's entry in the membership. For a node that is not an active member, its description
   * from the start.
   */
  get self(): Member {
    const { membership } = this.replica;
    const { id } = this.started;
    return membership.isActive(id) ? membership.entry(id)?.member ?? this.started : this.started;
  }

  /** The membership as it is stored on the disk, which is safe to report to others. */
  get membership(): Membership {
    return this.durable.current;
  }

  /** This node's member status as it is stored on the disk; null if it has never been a member. */
  get memberStatus(): MemberStatus | null {
    return this.membership.memberStatus(this.boot.self);
  }

  /** Calls the listener whenever a membership has become durable. Returns a function to unsubscribe. */
  onMembership(listener: () => void): () => void {
    this.membershipListeners.add(listener);
    return () => this.membershipListeners.delete(listener);
  }

  /**
   * Calls the listener whenever {@link memberStatus} has changed. Returns a function to
   * unsubscribe.
   */
  onMemberStatus(listener: () => void): () => void {
    let last = this.memberStatus;
    return this.onMembership(() => {
      if (this.memberStatus === last) return;
      last = this.memberStatus;
      listener();
    });
  }

  private onMembershipSaved(): void {
    this.peers.onMembership();
    for (const listener of [...this.membershipListeners]) listener();
  }

  /**
   * Greets the node at `url` before a join, and returns the reason to refuse it as a peer, or null.
   * Throws `OneShotCallError` if that node does not answer, or refuses this one.
   */
  whyUnfitPeer(url: string): Promise<string | null> {
    const { initialConfig, boot, contacts, secret, ca } = this;
    const own = { ...envelopeOf(initialConfig, boot), ...contacts.introduction() };
    return greetNode(url, own, { secret, ca });
  }

  get clusterIds(): [string, ...string[]] {
    return clusterIdsOf(this.initialConfig, this.replica.durableMembership);
  }

  get isMember(): boolean {
    return this.replica.membership.isActive(this.boot.self);
  }

  /** The ids of the other active members. */
  get peerIds(): readonly NodeId[] {
    return this.replica.membership.peers;
  }

  /** Returns the current or former member with this id; null if no such node was ever a member. */
  readonly memberOf = (id: NodeId): Member | null =>
    this.replica.membership.entry(id)?.member ?? null;

  /** The active members, including those that are leaving. */
  get members(): Member[] {
    const { membership } = this;
    return membership.entries().map(({ member }) => member)
      .filter(({ id }) => membership.isActive(id));
  }

  /** Returns the URL of a current or former member; null if no such node was ever a member. */
  readonly urlOf = (id: NodeId): string | null => this.memberOf(id)?.url ?? null;

  /**
   * The reason why the disk fails, including a fault injected through `/faults`; null if the disk
   * works.
   */
  get storageFailure(): string | null {
    return this.store.failure ?? this.faults?.diskFailure ?? null;
  }

  /** A warning about the disk's failure; empty if the disk works. */
  get storageWarnings(): Warning[] {
    if (this.storageFailure === null) return [];
    const text = `the storage fails: ${this.storageFailure}`;
    return [{ code: this.store.isGone ? "store-gone" : "storage-failing", text }];
  }

  /** The number of messages that injected latency and faults are holding back. */
  get messagesDelayed(): number {
    return this.calls?.messagesDelayed ?? 0;
  }

  get uptimeMs(): number {
    return Math.round(performance.now() - this.startedAtMs);
  }

  /** Returns how far the node's repair, scrub and reaping have got at this moment. */
  backlog(): Backlog {
    const store = { keys: this.store.count(), isFailing: this.storageFailure !== null };
    return this.lastBacklog.update(nowMicros(), store);
  }

  /**
   * Returns all current warnings for the operator. Their texts name keys only if `namesKeys` is
   * true.
   */
  warnings(namesKeys: boolean): Warning[] {
    const { replica, config } = this;
    const { crowdedKeys, reaping, twinKeys } = replica.stats();
    return [
      ...this.storageWarnings,
      ...lossWarnings(ownLosses(replica)),
      ...lostRecordWarnings(this.store.lostKeys, namesKeys),
      ...this.restores.warnings,
      ...this.keyLimit.warnings,
      ...this.options.warnings?.(namesKeys) ?? [],
      ...copyWarnings(config, this.members.length),
      ...this.contacts.warnings,
      ...this.reachability.warnings,
      ...this.transfers.warnings,
      ...clockWarnings(reaping.clockOffsets),
      ...overdueWarnings(this.backlog()),
      ...siblingWarnings(config, crowdedKeys, namesKeys),
      ...twinWarnings(twinKeys, namesKeys),
    ];
  }

  /**
   * Starts the replica; the server must already be listening. Resolves when the node is ready for
   * clients, which takes the following:
   *
   * - The node has asked its peers what they remember of it, or the configured patience has passed.
   * - On a new disk, it has asked them whether they require a token.
   * - After a restore, it has compared its keys with theirs.
   */
  async start(): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const { replica } = this;
    let isRestoring = replica.restoring !== null;
    const check = (): void => {
      isRestoring &&= replica.recovery.status !== "settled";
      if (!replica.isReady || isRestoring) return;
      unsubscribe();
      resolve();
    };
    const unsubscribe = this.host.observe(check);
    this.host.start(this.store.count() > 0);
    const timer = setInterval(() => {
      if (isRestoring) check();
      this.transfers.poll();
      this.contacts.refusals.poll();
      this.backlog();
      this.restores.poll().catch(this.options.onDefect);
      this.readiness.poll().catch(this.options.onDefect);
      if (this.replica.isReady) this.gate.poll().catch(this.options.onDefect);
    }, POLL_MS);
    Deno.unrefTimer(Number(timer));
    this.closers.push({ close: () => clearInterval(timer) });
    check();
    await promise;
    if (this.gate.access === "undecided") await this.gate.poll();
  }

  /** Serves a client's request; `answer` is called once. */
  client(request: ClientRequest, answer: (reply: ClientReply) => void): void {
    const startedAtMs = performance.now();
    const owners = this.membership.ring.primariesOfKey(request.key);
    this.meter.load.onClient(request.key, owners.includes(this.boot.self));
    const finish = (reply: ClientReply) => {
      this.meter.answered(request.method, reply, performance.now() - startedAtMs);
      if (reply.status === "written") this.hasAcknowledged = true;
      answer(reply);
    };
    const error = this.keyLimit.refusalOf(request);
    if (error) finish({ status: "error", error });
    else this.host.client(request, finish);
  }

  /** Makes `/ready` fail, while the node still serves every request. */
  drain(): void {
    if (this.state === "serving") this.state = "draining";
  }

  /** Refuses new requests; requests in progress continue. */
  stopAccepting(): void {
    this.state = "stopping";
    this.rpc.stopAccepting();
    this.events.close();
  }

  /** Stops the replica's event loop, and closes the connections and the store. */
  async close(): Promise<void> {
    this.stopAccepting();
    this.isClosed = true;
    this.host.stop();
    for (const each of this.closers) each.close();
    this.peers.close();
    await this.restores.close();
    await this.store.close();
  }
}

function startedAs({ self, initialConfig, membership }: ServiceOptions): Member {
  if (typeof self !== "string") return self;
  const known = membership?.state.members.find(({ member }) => member.id === self)?.member ??
    initialConfig.members.find((member) => member.id === self);
  if (known === undefined) throw new Error(`'${self}' is not a member of the cluster`);
  return known;
}
