/**
 * Knows which peers turn this node away: they refuse its secret or its identity, or a certificate
 * is refused. A peer that is silent or down has not turned the node away.
 *
 * The node refuses writes on this evidence, and then makes no call that could show that the cause
 * is gone. So it keeps asking the peers that have refused it.
 */
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { plural } from "../../lib/text/format.ts";
import type { PeerCaller } from "../rpc/peer_caller.ts";
import { type Refusal, refusalIn } from "./call_failures.ts";

/** The parts of this node that `Refusals` uses. They can change, so they are read at each use. */
export interface RefusedNode {
  readonly uptimeMs: number;
  /** The ids of the other active members. */
  readonly peerIds: readonly NodeId[];
  readonly isMember: boolean;
  readonly caller: PeerCaller;
}

/** A call that changes nothing. */
const PROBE = { method: "gossip.states", states: [] } as const;
const ASK_AGAIN_MS = 500;
/** A refusal that has not been repeated for this long stops no write. The peer may be cut off. */
const FRESH_MS = 3_000;

export class Refusals {
  /** The peers whose last call was refused, with this node's uptime at that refusal. */
  private readonly refusals = new Map<NodeId, Refusal & { readonly atMs: number }>();
  /**
   * True if a peer has accepted a call from this node since its start, or since its credentials
   * changed.
   */
  private wasAccepted = false;
  private askAtMs = 0;

  constructor(private readonly node: RefusedNode) {}

  /** Returns the refusal of the last call to the peer; undefined if that call was not refused. */
  of(peer: NodeId): Refusal | undefined {
    return this.refusals.get(peer);
  }

  onFailure(peer: NodeId, reason: string): void {
    const kind = refusalIn(reason);
    if (kind === null) this.refusals.delete(peer);
    else this.refusals.set(peer, { kind, reason, atMs: this.node.uptimeMs });
  }

  onAnswer(peer: NodeId): void {
    this.refusals.delete(peer);
  }

  /** Records that a peer has accepted a new stream, and so this node's present credentials. */
  onAccepted(): void {
    this.wasAccepted = true;
  }

  /** Forgets the peers' verdicts on the old credentials, and asks them about the new ones. */
  onNewCredentials(): void {
    this.wasAccepted = false;
    this.refusals.clear();
    this.ask(this.node.peerIds);
  }

  /** Must be called often. Asks the peers that have refused this node whether they still do. */
  poll(): void {
    const { uptimeMs, peerIds } = this.node;
    if (this.refusals.size === 0 || uptimeMs < this.askAtMs) return;
    this.askAtMs = uptimeMs + ASK_AGAIN_MS;
    for (const peer of this.refusals.keys()) {
      if (!peerIds.includes(peer)) this.refusals.delete(peer);
    }
    this.ask([...this.refusals.keys()]);
  }

  private ask(peers: readonly NodeId[]): void {
    for (const peer of peers) {
      this.node.caller.call(peer, PROBE, FRESH_MS, (answer) => {
        if (answer.kind === "reply") this.onAnswer(peer);
        else this.onFailure(peer, answer.reason);
      });
    }
  }

  /**
   * Returns why a write cannot get `w` acknowledgements, if the members that have not turned this
   * node away, itself included, are too few; null otherwise.
   */
  whyTooFew(w: number): string | null {
    if (this.refusals.size === 0) return null;
    const { peerIds, uptimeMs, isMember } = this.node;
    const isFresh = (id: NodeId) =>
      uptimeMs - (this.refusals.get(id)?.atMs ?? -Infinity) < FRESH_MS;
    const refusing = peerIds.filter(isFresh);
    const left = peerIds.length - refusing.length + (isMember ? 1 : 0);
    const [first] = refusing.flatMap((id) => this.of(id) ?? []);
    if (first === undefined || left >= w) return null;
    return `the node refuses writes that need ${
      plural(w, "acknowledgement")
    }, as it can use only ` +
      `${plural(left, "member")}: its calls to ${refusing.join(", ")} are refused: ${
        describe(first)
      }`;
  }

  /**
   * The peers' refusal of this node, if the fault seems to be this node's own; null otherwise.
   *
   * A node that was accepted since its start has not changed, so it is at fault only if it has
   * several peers and all of them refuse it. Refused certificates are ignored in that case, because
   * otherwise all nodes would report a fault at once when a shared certificate expires.
   */
  get ownFault(): Refusal | null {
    const { peerIds } = this.node;
    const refusals = peerIds.flatMap((id) => this.of(id) ?? []);
    const ofNode = refusals.filter(({ kind }) => kind !== "certificate");
    const isRefusedByAll = peerIds.length > 1 && ofNode.length === peerIds.length;
    if (!isRefusedByAll && this.wasAccepted) return null;
    const suspect = isRefusedByAll ? ofNode : refusals.filter(({ kind }) => kind !== "identity");
    const refusal = suspect.find(({ kind }) => kind === "secret") ?? suspect[0];
    if (refusal === undefined) return null;
    const { kind } = refusal;
    const ids = peerIds.filter((id) => this.of(id)?.kind === kind).join(", ");
    const why = describe(refusal);
    return { kind, reason: `no peer accepts this node, and calls to ${ids} are refused: ${why}` };
  }
}

function describe({ kind, reason }: Refusal): string {
  return kind === "secret" ? "one side has another secret" : reason;
}
