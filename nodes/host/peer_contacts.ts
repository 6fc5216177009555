/**
 * Tracks what a node learns about other nodes when streams open and calls fail: which callers
 * belong to another cluster, which peers refuse this node, why a peer cannot be reached, and whose
 * settings differ. Each change is logged once.
 *
 * A *stranger* is a node of another cluster that calls this node. Its call is a *claim* if its
 * cluster really lists this node's id as a member (see `claims.ts`).
 */
import { describeDownCause } from "../../lib/dynamo/gossip/down_cause.ts";
import { type ClusterConfig, tunablePart } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import type { Warning, WarningCode } from "../../lib/health/warnings.ts";
import type { NodeLog } from "../system/log.ts";
import { VERSION } from "../system/version.ts";
import {
  type Envelope,
  type Greeting,
  type Handshake,
  type Introduction,
  refuseIntroduction,
} from "../rpc/messages.ts";
import type { PeerCaller } from "../rpc/peer_caller.ts";
import { ADDRESS_CHANGED, STILL_CONNECTING } from "../rpc/peer_caller.ts";
import { fits, shown } from "../codec/guards.ts";
import { NODE_URL } from "../rpc/membership_guards.ts";
import { causeOf, refusalIn } from "./call_failures.ts";
import type { KvGate } from "./kv_gate.ts";
import { isOtherFounding } from "./node_identity.ts";
import { Refusals, type RefusedNode } from "./refusals.ts";

/**
 * The parts of this node that `PeerContacts` uses. Their values can change, so they are read at
 * each use.
 */
interface OwnNode extends RefusedNode {
  readonly config: ClusterConfig;
  readonly initialConfig: InitialClusterConfig;
  /**
   * True if this node's `/kv` requires a token. Members compare this, because a single member
   * without a token would expose every key.
   */
  readonly requiresToken: boolean;
  readonly gate: Pick<KvGate, "reportedAccess" | "hear">;
  readonly tokens: { readonly keys: readonly string[]; learn(keys: unknown): void };
  readonly clusterIds: readonly string[];
  readonly self: { readonly id: NodeId; readonly url: string };
  urlOf(id: NodeId): string | null;
}

export interface ContactListener {
  readonly log: Pick<NodeLog, "info" | "warn">;
  /**
   * Called when a node that may be of another cluster calls this node as one of its members, and is
   * refused. `url` is the caller's.
   */
  readonly onStranger?: (url: string) => void;
}

interface Contact {
  isDown: boolean;
  wasReached: boolean;
  /** The reason why the last call to the peer failed; null once the peer is heard from. */
  failure: string | null;
  /**
   * This node's uptime at the first failed call since the peer's last answer; null if no call has
   * failed since.
   */
  failingSinceMs: number | null;
  /** The causes of failure that were logged since the peer last answered. */
  readonly logged: Set<string>;
  /**
   * A description of how the peer's settings differ from this node's; null if they agree or are
   * unknown.
   */
  difference: string | null;
}

/**
 * The warning about a caller from another cluster ends when it has not called for this many
 * milliseconds.
 */
const STRANGER_MS = 60_000;
const STRANGERS_MAX = 20;
/**
 * Another cluster's claim on this node ends when its members have not called for this many
 * milliseconds.
 */
export const CLAIM_MS = 30_000;
/**
 * For this many milliseconds after its start, a node logs no warning about peers that may still be
 * starting.
 */
const STARTING_MS = 5_000;
/**
 * A peer is logged as unreachable when all calls to it have failed for this many milliseconds, even
 * if gossip says that it is up.
 */
const FAILING_MS = 3_000;

export class PeerContacts implements Handshake {
  private readonly contacts = new Map<NodeId, Contact>();
  /**
   * The time of each stranger's last call, keyed by the text of the warning about that stranger.
   */
  private readonly strangers = new Map<string, number>();
  /**
   * This node's uptime at the last claim from each member of another cluster, by that member's URL.
   * The latest claim comes last.
   */
  private readonly claims = new Map<string, number>();
  readonly refusals: Refusals;

  constructor(private readonly node: OwnNode, private readonly listener?: ContactListener) {
    this.refusals = new Refusals(node);
  }

  introduction(): Introduction {
    const { clusterIds, self: { url }, initialConfig: { ring: { zoneRule } }, tokens } = this.node;
    const { settings } = this;
    const kvAccess = this.node.gate.reportedAccess;
    return {
      release: VERSION,
      clusterIds,
      url,
      settings,
      sealKeys: tokens.keys,
      zoneRule,
      kvAccess,
      hasTimelines: true,
    };
  }

  private get settings(): Record<string, unknown> {
    const { config, requiresToken } = this.node;
    return { ...tunablePart(config), requiresToken };
  }

  onCaller(greeting: Greeting): string | null {
    const unfit = this.checkIntroduction(greeting);
    const envelope = greeting as Envelope & Introduction;
    const refusal = unfit ?? this.checkCluster(envelope);
    if (refusal === null) return null;
    if (unfit === null) this.onStranger(envelope);
    const origin = originOf(greeting);
    if (origin !== null) this.listener?.onStranger?.(origin);
    return refusal;
  }

  onCallee(greeting: Greeting): string | null {
    const refusal = this.checkIntroduction(greeting) ??
      this.checkCluster(greeting as Envelope & Introduction);
    if (refusal !== null) return refusal;
    this.refusals.onAccepted();
    this.onReached(greeting.sender);
    return null;
  }

  /** Returns why the peer's introduction is refused, or null. A member's refusal is logged at once. */
  private checkIntroduction(greeting: Greeting): string | null {
    const refusal = refuseIntroduction(greeting);
    if (refusal !== null) this.logOnce(greeting.sender, refusal);
    return refusal;
  }

  /** Wraps the caller, so that `PeerContacts` notices when a failing peer answers again. */
  watching(inner: PeerCaller): PeerCaller {
    return {
      call: (to, request, timeoutMs, done) => {
        const contact = this.contacts.get(to);
        if (
          contact === undefined || (contact.failingSinceMs === null && contact.logged.size === 0)
        ) {
          return inner.call(to, request, timeoutMs, done);
        }
        inner.call(to, request, timeoutMs, (answer) => {
          if (answer.kind === "reply") this.onReached(to);
          // Record a slow connection here: the replica has already given up on the call, and will
          // not report this reason.
          else if (answer.reason.startsWith(STILL_CONNECTING)) this.onFailure(to, answer.reason);
          done(answer);
        });
      },
    };
  }

  observe(observation: Observation): void {
    if (observation.type === "node-up") this.onBelievedUp(observation.peer);
    else if (observation.type === "node-down") {
      const contact = this.contactOf(observation.peer);
      contact.isDown = true;
      // The replica may declare a silent peer down before any call to it has failed.
      if (observation.cause === "silent" || observation.cause === "unanswered") {
        contact.failure ??= describeDownCause(observation.cause, null);
      }
      this.logFailure(observation.peer);
    } else if (observation.type === "call-failed" && observation.reason !== ADDRESS_CHANGED) {
      const { to, reason } = observation;
      this.refusals.onFailure(to, reason);
      this.onFailure(to, reason);
    } else if (observation.type === "silent") {
      const { peer } = observation;
      this.onFailure(peer, this.contactOf(peer).failure ?? describeDownCause("unanswered", null));
    }
  }

  private onFailure(peer: NodeId, reason: string): void {
    const contact = this.contactOf(peer);
    contact.failure = reason;
    contact.failingSinceMs ??= this.node.uptimeMs;
    this.logFailure(peer);
  }

  /**
   * Records a claim: the node at `url` has called, and has confirmed that its own cluster lists
   * this node.
   */
  onClaim(url: string): void {
    const isNew = this.claim === null;
    this.claims.delete(url);
    this.claims.set(url, this.node.uptimeMs);
    if (isNew && this.claim !== null) this.listener?.log.warn(this.claim, { event: "claimed" });
  }

  /**
   * True if another cluster lists this node as a member. Only the operator knows which cluster is
   * right.
   */
  get isClaimed(): boolean {
    return this.claimant !== null;
  }

  /** The URL of the node that made the latest claim that has not expired; null if there is none. */
  private get claimant(): string | null {
    for (const [url, atMs] of this.claims) {
      if (this.node.uptimeMs - atMs > CLAIM_MS) this.claims.delete(url);
    }
    return [...this.claims.keys()].at(-1) ?? null;
  }

  /**
   * The reason why this node refuses clients if it has no peers and another cluster claims it; null
   * otherwise. If it served them, it would report the other cluster's keys as absent, and
   * acknowledge writes that never reach that cluster.
   */
  get claim(): string | null {
    const { claimant, node } = this;
    if (claimant === null || node.peerIds.length > 0) return null;
    return `the cluster of ${claimant} lists '${node.self.id}' as a member, but this node is a ` +
      "cluster of its own, so it refuses clients";
  }

  get warnings(): Warning[] {
    const warn = (code: WarningCode, text: string | null): Warning[] =>
      text === null ? [] : [{ code, text }];
    const ofPeers = this.node.peerIds.flatMap((id) => {
      const { failure, isDown, logged, difference } = this.contactOf(id);
      // A peer that is down shows in the status anyway. Warn about a peer that is up but cannot be
      // called, which nothing else would show.
      const isOneWay = !isDown && logged.size > 0;
      const cause = this.refusals.of(id)?.reason ?? (isOneWay ? failure : null);
      return [
        ...warn("peer-unreachable", cause && this.unreachable(id, cause)),
        ...warn("settings-differ", difference),
      ];
    });
    this.forgetStrangers();
    const ofStrangers = [...this.strangers.keys()].flatMap((text) => warn("other-cluster", text));
    return [...warn("claimed", this.claim), ...ofPeers, ...ofStrangers];
  }

  private checkCluster(envelope: Envelope & Introduction): string | null {
    const { cluster, clusterIds, sender, settings, sealKeys } = envelope;
    const { clusterIds: own, config, self } = this.node;
    if (cluster !== config.cluster || isOtherFounding(own, clusterIds)) {
      return `the nodes belong to different clusters: '${self.id}' to ${own[0]}, and ` +
        `'${sender}' to ${shown(clusterIds[0] ?? cluster)}`;
    }
    // The sender belongs to this cluster. If it has claimed earlier that this node is a member of
    // another cluster, that claim is out of date.
    this.claims.delete(originOf(envelope) ?? "");
    this.strangers.delete(this.warningOf(envelope));
    this.node.tokens.learn(sealKeys);
    this.node.gate.hear(sender, envelope.kvAccess);
    if (this.node.urlOf(sender) !== null) this.compareSettings(sender, settings);
    return null;
  }

  private compareSettings(peer: NodeId, theirs: Introduction["settings"]): void {
    const differences = Object.entries(this.settings)
      .filter(([name, own]) => name in theirs && theirs[name] !== own)
      .map(([name, own]) => `${name} is ${shown(theirs[name])} there and ${own} here`);
    const difference = differences.length === 0
      ? null
      : `'${peer}' has other settings: ${differences.join(", ")}`;
    const contact = this.contactOf(peer);
    if (difference === contact.difference) return;
    const log = this.listener?.log;
    if (difference !== null) log?.warn(difference, { event: "settings-differ", peer });
    else log?.info(`'${peer}' has the same settings again`, { event: "settings-agree", peer });
    contact.difference = difference;
  }

  /**
   * Returns the warning about a caller from another cluster. Both clusters show such a warning, so
   * its text does not say which is right.
   */
  private warningOf(stranger: Envelope & Introduction): string {
    const origin = originOf(stranger) ?? "an unknown URL";
    return `'${stranger.sender}' of another cluster, at ${origin}, takes this node for its member ` +
      `'${this.node.self.id}', and is refused`;
  }

  private onStranger(stranger: Envelope & Introduction): void {
    const warning = this.warningOf(stranger);
    this.forgetStrangers();
    const isKnown = this.strangers.has(warning);
    if (!isKnown && this.strangers.size >= STRANGERS_MAX) return;
    if (!isKnown) this.listener?.log.warn(warning, { event: "stranger" });
    this.strangers.set(warning, performance.now());
  }

  private forgetStrangers(): void {
    for (const [warning, at] of this.strangers) {
      if (performance.now() - at > STRANGER_MS) this.strangers.delete(warning);
    }
  }

  /**
   * Records that a peer is up. The peer may still be unreachable from this node, so its logged
   * failures stay until it answers a call.
   */
  private onBelievedUp(peer: NodeId): void {
    const contact = this.contactOf(peer);
    contact.isDown = false;
    contact.failure = null;
    contact.wasReached = true;
  }

  private onReached(peer: NodeId): void {
    const contact = this.contactOf(peer);
    if (contact.logged.size > 0) {
      this.listener?.log.info(`'${peer}' is reached again`, { event: "peer-up", peer });
    }
    contact.isDown = false;
    contact.wasReached = true;
    contact.failure = null;
    this.refusals.onAnswer(peer);
    contact.failingSinceMs = null;
    contact.logged.clear();
  }

  /**
   * Logs that a peer cannot be reached, once for each cause until it is reached again. A single
   * late answer is not logged: the peer must be believed down, refuse calls, or keep failing. Nor
   * is a peer logged that may still be starting.
   */
  private logFailure(peer: NodeId): void {
    const contact = this.contactOf(peer);
    const { failure, failingSinceMs, isDown } = contact;
    const keepsFailing = failingSinceMs !== null &&
      this.node.uptimeMs - failingSinceMs >= FAILING_MS;
    if (failure === null || !(isDown || keepsFailing || refusalIn(failure) !== null)) return;
    const mayBeStarting = causeOf(failure) === "gone" && !contact.wasReached &&
      this.node.uptimeMs < STARTING_MS;
    if (!mayBeStarting) this.logOnce(peer, failure);
  }

  private logOnce(peer: NodeId, failure: string): void {
    if (!this.node.peerIds.includes(peer)) return;
    const { logged } = this.contactOf(peer);
    const cause = causeOf(failure);
    if (logged.has(cause)) return;
    logged.add(cause);
    this.listener?.log.warn(this.unreachable(peer, failure), { event: "peer-down", peer });
  }

  private unreachable(peer: NodeId, failure: string): string {
    const why = refusalIn(failure) === "secret" ? "it has another secret (HTTP 401)" : failure;
    return `'${peer}' cannot be reached at ${this.node.urlOf(peer)}: ${why}`;
  }

  private contactOf(peer: NodeId): Contact {
    const contact = this.contacts.get(peer) ??
      {
        isDown: false,
        wasReached: false,
        failure: null,
        failingSinceMs: null,
        logged: new Set<string>(),
        difference: null,
      };
    this.contacts.set(peer, contact);
    return contact;
  }
}

function originOf({ url }: Greeting): string | null {
  return fits(NODE_URL, url) ? new URL(url).origin : null;
}
