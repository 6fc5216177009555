/** Makes this node's calls to its peers, over one {@link PeerLink} for each peer. */
import type { Boot } from "../../lib/dynamo/types/boot.ts";
import type { Member, NodeId } from "../../lib/dynamo/types/ids.ts";
import type { InitialClusterConfig } from "../../lib/dynamo/types/initial_config.ts";
import type { PeerReply, PeerRequest } from "../../lib/dynamo/types/peer_messages.ts";
import { MAY_BE_TOO_OLD } from "../../lib/health/releases.ts";
import { type Message, parseMessage } from "./attachments.ts";
import {
  type Envelope,
  envelopeOf,
  type Handshake,
  NO_HANDSHAKE,
  parseEnvelope,
  refuseEnvelope,
  RpcCode,
  RpcWriter,
} from "./messages.ts";
import { ADDRESS_CHANGED, type CallAnswer, type PeerCaller, refuseCall } from "./peer_caller.ts";
import { OutgoingCall, PeerLink } from "./peer_link.ts";
import { RpcTraffic } from "./traffic.ts";
import { isObject, validate } from "../codec/guards.ts";
import { ERROR_DATA } from "./forward_guards.ts";
import { validateReply } from "./message_guards.ts";
import { refusal } from "../../lib/dynamo/types/errors.ts";

interface RpcClientOptions {
  readonly initialConfig: InitialClusterConfig;
  readonly boot: Boot;
  /**
   * Returns the current or former member with this id, or null if no such node was ever a member.
   */
  readonly memberOf: (id: NodeId) => Member | null;
  readonly secret: string | null;
  /** Certificates to trust in addition to the system's, as PEM text. */
  readonly ca?: string | undefined;
  readonly handshake?: Handshake;
}

interface Peer {
  readonly link: PeerLink;
  readonly url: string;
}

type LinkCounters = Readonly<PeerLink["counters"]>;

function sumOf(a: LinkCounters, b: LinkCounters): LinkCounters {
  return {
    calls: a.calls + b.calls,
    pieces: a.pieces + b.pieces,
    sessions: a.sessions + b.sessions,
  };
}

export class RpcClient implements PeerCaller {
  private readonly peers = new Map<NodeId, Peer>();
  private readonly writer = new RpcWriter(null);
  private lastCall = 0;
  /** The totals of the links that were closed for a new address, so that no counter ever falls. */
  private closedLinks: LinkCounters = { calls: 0, pieces: 0, sessions: 0 };
  readonly traffic = new RpcTraffic();

  constructor(private options: RpcClientOptions) {}

  /**
   * Switches to new credentials, and renews the open sessions before peers revoke the old secret.
   */
  useCredentials(secret: string | null, ca: string | undefined): void {
    if (secret === this.options.secret && ca === this.options.ca) return;
    this.options = { ...this.options, secret, ca };
    for (const { link } of this.peers.values()) link.renew();
  }

  /** Handles a change of membership by closing the links to members whose URLs have changed. */
  onMembership(): void {
    for (const [id, peer] of this.peers) {
      if (peer.url === this.options.memberOf(id)?.url) continue;
      this.peers.delete(id);
      peer.link.close(ADDRESS_CHANGED);
      this.closedLinks = sumOf(this.closedLinks, peer.link.counters);
    }
  }

  call(
    to: NodeId,
    request: PeerRequest,
    timeoutMs: number,
    answer: (answer: CallAnswer) => void,
  ): void {
    const peer = this.peers.get(to) ?? this.connect(to);
    if (peer === null) {
      refuseCall(answer, `'${to}' is not a member of the cluster`);
      return;
    }
    const id = ++this.lastCall;
    const message = this.writer.request(id, request);
    const traffic = this.traffic.sent(request, message);
    peer.link.send(
      new OutgoingCall(id, message, performance.now() + timeoutMs, traffic, answer),
    );
  }

  /** Totals over all peers: calls sent, batches written (`pieces`), and sessions opened. */
  get counters(): LinkCounters {
    const openLinks = [...this.peers.values()].map(({ link }) => link.counters);
    return openLinks.reduce(sumOf, this.closedLinks);
  }

  close(): void {
    for (const { link } of this.peers.values()) link.close();
  }

  /**
   * Creates the link to a peer at the first call to it. Returns null for this node's own id, or for
   * a node that was never a member.
   */
  private connect(id: NodeId): Peer | null {
    const { memberOf, boot } = this.options;
    const member = memberOf(id);
    if (member === null || id === boot.self) return null;
    const peer = this.newPeer(member);
    this.peers.set(id, peer);
    return peer;
  }

  private newPeer(member: Member): Peer {
    const { initialConfig, boot, handshake = NO_HANDSHAKE } = this.options;
    const current = () => this.options;
    const own = { ...envelopeOf(initialConfig, boot), to: member.id };
    const link = new PeerLink({
      url: member.url,
      // These are getters, because their values can change from one session to the next.
      get secret() {
        return current().secret;
      },
      get ca() {
        return current().ca;
      },
      get envelope() {
        return JSON.stringify({ ...own, ...handshake.introduction() });
      },
      validateEnvelope: (given) => {
        const envelope = parseEnvelope(given);
        return validatePeerEnvelope(envelope, member.id, own.cluster) ??
          handshake.onCallee(envelope as Envelope);
      },
    }, readReply);
    return { link, url: member.url };
  }
}

/** Returns why the envelope is not that of `peer` in this cluster, or null if it is. */
function validatePeerEnvelope(envelope: unknown, peer: NodeId, cluster: string): string | null {
  const refused = refuseEnvelope(envelope, cluster);
  if (refused !== null) return `another cluster answers: ${refused.message}`;
  const { sender } = envelope as Envelope;
  return sender === peer ? null : `another node answers at this address: '${sender}'`;
}

/**
 * Parses one JSON-RPC reply into its id and the call's result. Returns null if it is no JSON
 * object.
 */
export function readReply(message: Message): { id: number | null; answer: CallAnswer } | null {
  let json: unknown;
  try {
    json = parseMessage(message);
  } catch {
    return null;
  }
  if (!isObject(json)) return null;
  const { id, result, error } = json;
  const answer = isObject(error) ? readError(error) : readResult(result);
  return { id: typeof id === "number" ? id : null, answer };
}

function readResult(result: unknown): CallAnswer {
  const invalid = validateReply(result);
  if (invalid !== null) return failed(`the reply is malformed: ${invalid}. ${MAY_BE_TOO_OLD}`);
  return { kind: "reply", reply: result as PeerReply };
}

/**
 * Converts a JSON-RPC error. An error of the peer's core counts as a reply. Most other errors mean
 * that the peer did not accept the call.
 */
function readError({ code, message, data }: Record<string, unknown>): CallAnswer {
  if (isObject(data) && data["error"] !== undefined) {
    const invalid = validate(ERROR_DATA, data, "data");
    if (invalid !== null) return failed(`the reply is malformed: ${invalid}`);
    return { kind: "reply", reply: { ...data, status: "error" } as PeerReply };
  }
  // Report this as a reply. A failed call would make the peer look down, when it only runs an older
  // release.
  if (code === RpcCode.unknownMethod) {
    const why = "it runs an earlier release, which lacks this call: finish the upgrade";
    return { kind: "reply", reply: { status: "error", error: refusal("unknown-method", why) } };
  }
  const undelivered = typeof code === "number" && code !== RpcCode.internal;
  return { kind: "failed", reason: `${message} (JSON-RPC ${code})`, undelivered };
}

function failed(reason: string): CallAnswer {
  return { kind: "failed", reason, undelivered: false };
}
