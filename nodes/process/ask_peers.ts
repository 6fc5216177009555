/** The questions that a starting node asks other nodes. */
import { SETTLED } from "../../lib/dynamo/types/boot.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { MAY_BE_TOO_OLD } from "../../lib/health/releases.ts";
import {
  type Identity,
  INITIAL_CONFIG_ANSWER,
  type InitialConfigAnswer,
  initialConfigDifference,
  parseIdentity,
} from "../host/node_identity.ts";
import { askNode, OneShotCallError } from "../rpc/one_shot_call.ts";
import { fits, validate } from "../codec/guards.ts";
import {
  type ClusterAnswer,
  type ClusterView,
  membershipIn,
  type PeerAnswer,
} from "./cluster_choice.ts";
import { parseInitialConfig } from "../config/cluster_config_file.ts";
import { WAITING_REPORT } from "./founding.ts";

interface Credentials {
  readonly secret: string | null;
  /** The certificates to trust in addition to the system's, in PEM format. */
  readonly ca: string | undefined;
  readonly timeoutMs?: number;
}

/**
 * How long a member waits for a peer's answer if it can also start without one, in milliseconds.
 */
export const OPTIONAL_ANSWER_MS = 1_000;

export async function askCluster(url: string, credentials: Credentials): Promise<PeerAnswer> {
  try {
    const answer: unknown = await askNode(url, "initial-config", credentials);
    const invalid = validate(INITIAL_CONFIG_ANSWER, answer, "the answer");
    if (invalid !== null) return { kind: "refused", url, reason: `${invalid}. ${MAY_BE_TOO_OLD}` };
    const { initialConfig, membership, hasKeys, restoring } = answer as InitialConfigAnswer;
    return {
      kind: "cluster",
      url,
      initialConfig: parseInitialConfig(JSON.stringify(initialConfig), url),
      state: membership,
      hasKeys,
      ...restoring !== undefined && { restoring },
    };
  } catch (error) {
    if (error instanceof ConfigError) return { kind: "refused", url, reason: error.message };
    if (!(error instanceof OneShotCallError)) throw error;
    const { isRefusal, message: reason, data } = error;
    const kind = isRefusal ? "refused" : "silent";
    if (!fits(WAITING_REPORT, data)) return { kind, url, reason };
    return { ...data, kind, url, reason };
  }
}

/**
 * Asks the nodes at `urls` for their cluster. Returns the first answer that lists `id` as a member,
 * or undefined if none does.
 */
export async function askClusterOf(
  id: NodeId,
  urls: readonly string[],
  credentials: Credentials,
): Promise<ClusterAnswer | undefined> {
  const answers = await Promise.all(urls.map((url) => askCluster(url, credentials)));
  return answers.filter((answer) => answer.kind === "cluster")
    .find((answer) => membershipIn(answer, id).isActive(id));
}

/** Asks the node at `url` for its identity. Returns null if there is no valid answer. */
export async function identityAt(url: string, credentials: Credentials): Promise<Identity | null> {
  try {
    return parseIdentity(await askNode(url, "identify", credentials));
  } catch (error) {
    if (error instanceof OneShotCallError) return null;
    throw error;
  }
}

/**
 * The reason why other nodes cannot refill a member's disk. If `isFinal`, waiting will not help.
 */
export interface NoRefill {
  readonly reason: string;
  readonly isFinal: boolean;
}

/**
 * Returns the reason why peers cannot refill the member `id`, or null if they can. Each of its
 * ranges needs another owner that answers, whose disk is settled, and on which that range is
 * complete.
 */
export async function whyNoRefill(
  id: NodeId,
  cluster: ClusterView,
  credentials: Credentials,
): Promise<NoRefill | null> {
  const membership = membershipIn(cluster, id);
  const { ring } = membership;
  const ranges = ring.rangesOf(id);
  const othersOf = (range: number) =>
    ring.primaries(range).filter((owner) => owner !== id && membership.isActive(owner));
  if (ranges.some((range) => othersOf(range).length === 0)) {
    return { reason: "no other node has a copy of its keys", isFinal: true };
  }
  const complete = await Promise.all([...new Set(ranges.flatMap(othersOf))].map(async (owner) => {
    const identity = await identityAt(membership.entry(owner)?.member.url ?? "", credentials);
    const isSettled = identity?.id === owner && identity.condition === SETTLED &&
      initialConfigDifference(cluster.initialConfig, cluster.state, identity) === null;
    if (!isSettled) return [];
    const lacking = new Set(identity.neverComplete?.map((start) => ring.rangeAt(start)));
    return ring.rangesOf(owner).filter((range) => !lacking.has(range));
  }));
  const refillable = new Set(complete.flat());
  const lacking = ranges.filter((range) => !refillable.has(range)).map(othersOf)[0];
  if (lacking === undefined) return null;
  const reason = `some of its keys are only on ${lacking.join(", ")}, of which none answers with ` +
    "complete data";
  return { reason, isFinal: false };
}
