/**
 * A running node: the replica with its host loop, store, peers and RPC server. The server that listens
 * on the network (`node.ts`) and the REST interface (`rest.ts`) use it.
 */
import type { Membership } from "../../lib/dynamo/membership/membership.ts";
import type { MembershipDocument } from "../../lib/dynamo/membership/membership_state.ts";
import { Replica } from "../../lib/dynamo/replica.ts";
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { ClientReply, ClientRequest } from "../../lib/dynamo/types/client_messages.ts";
import type { ClusterConfig } from "../../lib/dynamo/types/config.ts";
import type { Member, MemberStatus, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import type { Legs } from "../../lib/random/latency.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { Faults } from "../faults/faults.ts";
import { FaultyCaller, FaultyListener } from "../faults/faulty_calls.ts";
import { FaultyStore } from "../faults/faulty_store.ts";
import type { ContextTokens } from "../codec/context_token.ts";
import { RpcClient } from "../rpc/client.ts";
import { KnownValueCaller } from "../rpc/known_values.ts";
import { envelopeOf } from "../rpc/messages.ts";
import type { PeerCaller } from "../rpc/peer_caller.ts";
import { RpcServer } from "../rpc/server.ts";
import type { RecordStore } from "../storage/storage.ts";
import { DurableMembership } from "./durable_membership.ts";
import { EventStream } from "./event_stream.ts";
import { copyWarnings, lostRecordWarnings, siblingWarnings } from "./fitness.ts";
import { Host } from "./host.ts";
import { KeyLimit } from "./key_limit.ts";
import { type GateOptions, KvGate } from "./kv_gate.ts";
import { lossWarnings, ownLosses } from "./loss.ts";
import { clusterIdsOf, openMethodsOf } from "./node_identity.ts";
import { type ContactListener, PeerContacts } from "./peer_contacts.ts";
import { callBack, Reachability } from "./reachability.ts";
import { Readiness } from "./readiness.ts";
import { RequestMeter } from "./request_meter.ts";
import { RestoreWatch } from "./restore_watch.ts";
import { TransferWatch } from "./transfer_watch.ts";
import type { ZoneLatency } from "../../lib/random/zone_latency.ts";

/** A client can set a longer timeout than the default. A peer then waits at most this many times longer. */
const TIMEOUT_FACTOR_MAX = 2;
/** The time between two looks at readiness and transfers, in ms. */
const LOOK_MS = 250;

export interface JoinAttributes {
  readonly weight?: number | undefined;
  readonly zone?: string | undefined;
}

interface ServiceOptions {
  readonly initialConfig: InitialClusterConfig;
  /** The stored membership: the changes since the initial configuration. */
  readonly membership?: MembershipDocument | undefined;
  /** The id of a member, or the description of a node that has not joined yet. */
  readonly self: NodeId | Member;
  /** The attributes from the command line with which it would join. */
  readonly joinAttributes?: JoinAttributes | undefined;
  readonly store: RecordStore;
  /** Where the store is: a path, a URL or `:memory:`. */
  readonly kv?: string;
  /** From this number of keys on, puts of new ones are refused. Default: no limit. */
  readonly keysMax?: number;
  readonly secret: string | null;
  readonly kvToken?: string | null;
  /** Default: the node serves keys without asking its members. */
  readonly gate?: GateOptions;
  readonly tokens: ContextTokens;
  readonly ca?: string | undefined;
  readonly legs?: Legs | undefined;
  readonly zones?: ZoneLatency | undefined;
  /** The share of messages between nodes that are lost, 0 to 1. */
  readonly loss?: number | undefined;
  /** Whether `/faults` may inject faults. */
  readonly allowFaults?: boolean | undefined;
  readonly seed?: string | undefined;
  /** The name of the backup that the disks of all members are. */
  readonly restored?: string | undefined;
  /** Warnings for the operator, for example that a file was set aside. */
  readonly warnings?: (namesKeys: boolean) => readonly Warning[];
  readonly contacts?: ContactListener;
  /** Whether the node's peers may know it at another URL. */
  readonly hasMoved?: boolean;
  /** Called when the replica throws; the process should end. */
  readonly onDefect: (error: unknown) => void;
}

export class NodeService {
  readonly initialConfig: InitialClusterConfig;
  /** The node as it was started. The membership may know it with other attributes; see `self`. */
  private readonly started: Member;
  readonly boot: Boot;
  readonly store: RecordStore;
  readonly replica: Replica;
  readonly host: Host;
  readonly peers: RpcClient;
  private readonly caller: PeerCaller;
  /** Null where neither latency nor faults can be injected. */
  private readonly calls: FaultyCaller | null;
  readonly rpc: RpcServer;
  readonly tokens: ContextTokens;
  readonly events: EventStream;
  /** Null unless the node was started with permission to inject faults. */
  readonly faults: Faults | null;
  readonly meter = new RequestMeter();
  readonly keyLimit: KeyLimit;
  private readonly durable: DurableMembership;
  readonly contacts: PeerContacts;
  readonly gate: KvGate;
  readonly reachability: Reachability;
  readonly restores: RestoreWatch;
  readonly readiness = new Readiness(this);
  private readonly transfers = new TransferWatch(this);
  private readonly membershipListeners = new Set<() => void>();
  private readonly closers: { close(): void }[] = [];
  private readonly startedAtMs = performance.now();
  state: "serving" | "draining" | "stopping" = "serving";
  /** Whether the replica has ended, and the store is being closed. */
  isClosed = false;
  /** Whether it has told a client since its start that a write succeeded. */
  hasAcknowledged = false;
  /** When `/ready` was last asked, ms of `performance.now()`. */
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
    this.caller = new KnownValueCaller(this.peers, store);
    const { self } = this.boot;
    this.faults = options.allowFaults === true ? new Faults(self, random.child("faults")) : null;
    const environment = this.environment(this.faults, random.child("latency"));
    this.calls = environment.calls;
    this.replica = new Replica(initialConfig, random.child("replica"), this.boot);
    this.host = new Host(
      this.replica,
      environment.store,
      this.contacts.watching(this.calls ?? this.caller),
      options.onDefect,
      () => this.onMembershipSaved(),
    );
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

  /** The network and the disk for the replica, with wrappers for injected latency and faults. */
  private environment(faults: Faults | null, random: SeededRandom) {
    const { store, initialConfig, caller: inner, memberOf, boot: { self } } = this;
    const { legs, zones, loss = 0 } = this.options;
    const listener: FaultyListener["handle"] = (from, request, answer) => {
      this.meter.load.onPeer(request);
      this.reachability.onCall();
      const error = request.method === "forward" &&
        this.keyLimit.refusalOf(request.request, request.requestId);
      if (error) answer({ status: "error", error });
      else this.host.peer(from, request, answer);
    };
    const calls = faults === null && (legs ?? zones) === undefined && loss === 0
      ? null
      : new FaultyCaller({ inner, self, memberOf, legs, zones, loss, faults, random });
    if (calls !== null) this.closers.push(calls);
    if (faults === null) return { store, calls, listener };
    const disk = new FaultyStore(store, faults);
    const patienceMs = TIMEOUT_FACTOR_MAX * initialConfig.config.timeoutMs;
    const faultyListener = new FaultyListener(self, faults, listener, patienceMs);
    this.closers.push(disk, faultyListener);
    return { store: disk, calls, listener: faultyListener.handle };
  }

  get config(): ClusterConfig {
    return this.initialConfig.config;
  }

  get joinAttributes(): JoinAttributes {
    return this.options.joinAttributes ?? {};
  }

  /** Certificates to trust in addition to the system's, PEM. */
  get ca(): string | undefined {
    return this.options.ca;
  }

  get requiresToken(): boolean {
    return Boolean(this.options.kvToken);
  }

  get secret(): string | null {
    return this.options.secret;
  }

  /** Calls other nodes with these from now on. */
  useCredentials(secret: string | null, ca: string | undefined): void {
    if (secret !== this.secret || ca !== this.ca) this.contacts.onNewCredentials();
    this.options = { ...this.options, secret, ca };
    this.peers.useCredentials(secret, ca);
  }

  /** This node as the membership knows it; if it is not a member, as it was started. */
  get self(): Member {
    const { membership } = this.replica;
    const { id } = this.started;
    return membership.isActive(id) ? membership.entry(id)?.member ?? this.started : this.started;
  }

  /** The durable membership, which may be told to others. */
  get membership(): Membership {
    return this.durable.current;
  }

  /** Its durable member status; null if it has never been a member. */
  get memberStatus(): MemberStatus | null {
    return this.membership.memberStatus(this.boot.self);
  }

  /** Calls the listener whenever a membership has become durable. Returns a function to unsubscribe. */
  onMembership(listener: () => void): () => void {
    this.membershipListeners.add(listener);
    return () => this.membershipListeners.delete(listener);
  }

  /** Likewise, whenever {@link memberStatus} has changed. */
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

  /** Whether the cluster was restored from snapshots, or the node waits for that. */
  get isRestored(): boolean {
    return this.replica.membership.timeline > 0 || this.replica.restoring !== null;
  }

  get clusterIds(): string[] {
    return clusterIdsOf(this.initialConfig, this.replica.durableMembership);
  }

  /** The other active members. */
  get peerIds(): readonly NodeId[] {
    return this.replica.membership.peers;
  }

  /** A current or former member, so that it can be called; null for a node that never was one. */
  readonly memberOf = (id: NodeId): Member | null =>
    this.replica.membership.entry(id)?.member ?? null;

  /** The active members, including those that are leaving. */
  get members(): Member[] {
    const { membership } = this;
    return membership.entries().map(({ member }) => member)
      .filter(({ id }) => membership.isActive(id));
  }

  /** The member's URL; null if the node never was a member. */
  readonly urlOf = (id: NodeId): string | null => this.memberOf(id)?.url ?? null;

  /** Why peers are refused; null if they are served. */
  whyNotServing(): string | null {
    return this.state === "stopping" ? "the node is stopping" : null;
  }

  /** Why clients are refused; null if they are served. */
  whyNotReady(): string | null {
    return this.whyNoExport() ?? this.contacts.claim;
  }

  /** Why an export is refused; null if it is served. */
  whyNoExport(): string | null {
    const reason = this.whyNotServing();
    if (reason !== null || this.replica.isReady) return reason;
    return "the node is asking its peers what they remember of it";
  }

  /** Why the disk fails, be it by a fault that was set at `/faults`; null if it works. */
  get storageFailure(): string | null {
    return this.store.failure ?? this.faults?.diskFailure ?? null;
  }

  /** The same as a warning. */
  get storageWarnings(): Warning[] {
    if (this.storageFailure === null) return [];
    const text = `the storage fails: ${this.storageFailure}`;
    return [{ code: this.store.isGone ? "store-gone" : "storage-failing", text }];
  }

  /** Messages that injected latency and faults hold back. */
  get messagesDelayed(): number {
    return this.calls?.messagesDelayed ?? 0;
  }

  get uptimeMs(): number {
    return Math.round(performance.now() - this.startedAtMs);
  }

  /** What needs attention at present. Without `namesKeys`, the texts name no key. */
  warnings(namesKeys: boolean): Warning[] {
    const { replica, config } = this;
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
      ...siblingWarnings(config, replica.stats().crowdedKeys, namesKeys),
    ];
  }

  /**
   * Starts the replica; the server must be listening. Resolves when the node is ready for clients: when
   * it has asked its peers what they remember of it, at the latest after the configured patience, and
   * on a new disk whether they need a token. After a restore it also has to have compared its keys.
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
    this.host.start();
    const timer = setInterval(() => {
      if (isRestoring) check();
      this.transfers.look();
      this.restores.look().catch(this.options.onDefect);
      this.readiness.look().catch(this.options.onDefect);
      if (this.replica.isReady) this.gate.look().catch(this.options.onDefect);
    }, LOOK_MS);
    Deno.unrefTimer(Number(timer));
    this.closers.push({ close: () => clearInterval(timer) });
    check();
    await promise;
    if (this.gate.access === "undecided") await this.gate.look();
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

  /** Turns `/ready` off, and still serves every request. */
  drain(): void {
    if (this.state === "serving") this.state = "draining";
  }

  /** Refuses new requests; requests in progress continue. */
  stopAccepting(): void {
    this.state = "stopping";
    this.rpc.stopAccepting();
    this.events.close();
  }

  /** Ends the loop and closes connections and the store. */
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
