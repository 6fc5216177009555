/**
 * The rules of `--cluster-id`, with which a node runs only in the cluster that has this id.
 *
 * | the disk has    | the node                                                           |
 * | --------------- | ------------------------------------------------------------------ |
 * | nothing         | waits for a running node of that cluster, and never founds one     |
 * | that cluster    | keeps it, even if it is unused                                     |
 * | another cluster | is refused before its store is opened, so the store is not changed |
 */
import { SETTLED } from "../../lib/dynamo/types/boot.ts";
import { ConfigError } from "../../lib/dynamo/types/config.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { clusterIdsOf, JOIN_FLAGS } from "../host/node_identity.ts";
import {
  belongsTo,
  type Choice,
  chooseCluster,
  type ClusterAnswer,
  type ClusterView,
  membershipIn,
  ownCluster,
  type PeerAnswer,
  type StartFacts,
} from "./cluster_choice.ts";
import type { Wait } from "./founding.ts";

const FLAG = "--cluster-id (DYNAMO_CLUSTER_ID)";

function hasId({ initialConfig, state }: ClusterView, clusterId: string): boolean {
  return clusterIdsOf(initialConfig, state).includes(clusterId);
}

/**
 * True if the cluster lists the node, but has met no disk of it. An initial configuration without
 * data ids gives the same id to every founding, so this may be a second cluster on empty disks.
 */
function hasNeverMet(view: ClusterView, id: NodeId): boolean {
  const membership = membershipIn(view, id);
  return membership.isActive(id) && membership.entry(id)?.member.dataId === undefined;
}

/** Returns the answers that come from the cluster with this id. */
export function answersOf(clusterId: string, answers: readonly PeerAnswer[]): ClusterAnswer[] {
  return answers.filter((answer) => answer.kind === "cluster")
    .filter((answer) => hasId(answer, clusterId));
}

/**
 * Returns the reason why the disk may not start in the cluster with this id, or null if it may.
 *
 * A disk usually records the id. One from release 0.1 may record none, or another of its cluster's
 * ids (`clusterIdsOf`). Such a disk passes if a node in `answers` has the id and recognises the disk.
 */
export function whyOtherDisk(facts: StartFacts, clusterId: string): string | null {
  const { disk, file, flags, answers = [] } = facts;
  if (disk.fixed === null || disk.lastStart?.clusterId === clusterId) return null;
  const own = disk.initialConfig === null
    ? rebuiltCluster(facts, disk.fixed.id)
    : { initialConfig: disk.initialConfig, state: disk.membership?.state };
  if (own !== null && hasId(own, clusterId)) return null;
  const given = file === undefined ? [] : [{ initialConfig: file }];
  const views = [
    ...given.filter((view) => hasId(view, clusterId)),
    ...answersOf(clusterId, answers),
  ];
  // A cluster accepts any unsettled disk without a configuration. Here it must know the disk.
  if (views.some((view) => belongsTo({ ...disk, condition: SETTLED }, view))) return null;
  const start =
    `Cannot start on ${flags.kv}, which is left unchanged: --cluster-id is '${clusterId}'`;
  if (disk.initialConfig === null) {
    return `${start}, and nothing shows that this store of release 0.1 belongs to that cluster. If ` +
      "it does, start the node once without --cluster-id";
  }
  return `${start}, but the store belongs to the cluster with the id ` +
    `'${
      clusterIdsOf(disk.initialConfig)[0]
    }'. Mount the right volume, or correct the id. To refill ` +
    "the node from its cluster instead, move the store's directory away, and keep it";
}

/** Returns the cluster of a lone founder whose disk has no configuration; null for other nodes. */
function rebuiltCluster(facts: StartFacts, id: NodeId): ClusterView | null {
  try {
    return facts.file === undefined ? ownCluster(facts, id) : null;
  } catch (error) {
    if (error instanceof ConfigError) return null;
    throw error;
  }
}

/**
 * Takes the place of `chooseCluster` for a node with `--cluster-id`, whose disk has passed {@link
 * whyOtherDisk}. If the disk is empty, `answers` must be those of all nodes that the node knows.
 */
export function chooseExpected(facts: StartFacts, id: NodeId, clusterId: string): Choice | Wait {
  const { flags, disk, file, answers = [], callers = [] } = facts;
  if (disk.fixed !== null) {
    // A cluster with writes is never dropped for another one.
    const choice = chooseCluster({ ...facts, disk: { ...disk, holdsWrites: true } }, id);
    if ("reason" in choice || disk.initialConfig !== null || hasId(choice, clusterId)) {
      return choice;
    }
    throw new ConfigError(
      `Cannot start '${id}': this store of release 0.1 lacks the configuration of the cluster with ` +
        `the id '${clusterId}'. Give ${JOIN_FLAGS} while a member runs`,
    );
  }
  const all = [...answers, ...callers];
  const ours = answersOf(clusterId, all).filter((answer) => !hasNeverMet(answer, id));
  const [first] = ours;
  if (first === undefined) return waitingFor(clusterId, id, all, file !== undefined);
  if (file !== undefined && !belongsTo({ ...disk, initialConfig: file }, first)) {
    throw new ConfigError(
      `Cannot start '${id}': --initial-config ${flags.initialConfig} does not describe the cluster ` +
        `of --cluster-id '${clusterId}', which runs at ${first.url}`,
    );
  }
  // Wherever the answers come from, they count like those of nodes in `--peers`.
  const choice = chooseCluster({
    ...facts,
    flags: { ...flags, peers: flags.peers ?? [] },
    disk: { ...disk, initialConfig: null },
    file: undefined,
    answers: ours,
  }, id);
  // A start that was killed may have stored a configuration, and nothing else.
  return {
    ...choice,
    ...file && { initialConfig: file },
    forgetsDisk: disk.initialConfig !== null,
  };
}

function waitingFor(
  clusterId: string,
  id: NodeId,
  answers: readonly PeerAnswer[],
  hasFile: boolean,
): Wait {
  const heard = answers.map((answer) => {
    if (answer.kind !== "cluster") return `${answer.url} (${answer.reason})`;
    if (hasId(answer, clusterId)) {
      return `${answer.url} (it has met no disk of '${id}', so its own may be empty too; if ` +
        `'${id}' has never run, start it once without --cluster-id)`;
    }
    return `${answer.url} (its cluster has the id '${clusterIdsOf(answer.initialConfig)[0]}')`;
  });
  const asked = heard.length === 0
    ? "It knows no node to ask, so a member must call it"
    : `It has asked ${heard.join(", ")}`;
  return {
    reason:
      `waiting for a running member of the cluster with the id '${clusterId}', as the store ` +
      `is empty. ${asked}. If a volume is missing, stop the node and mount it. To create a new ` +
      `cluster instead, start the nodes without ${FLAG}` +
      (hasFile ? ', and with a file that has another "cluster" and no "dataId"' : ""),
    topic: answers.map(({ url, kind }) => `${url} ${kind}`).join(),
  };
}
