/**
 * `admin init`: creates the cluster of the nodes that wait with `--peers`, and returns when it
 * serves. The nodes decide whether it may be created (`nodes/process/founding.ts`).
 */
import { pollDelay } from "../../cluster/client/cluster_client.ts";
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { requireSecret } from "../../cluster/client/credentials.ts";
import { isWaiting, type Members, noAnswer, statusAt } from "../../cluster/client/members.ts";
import { CHANGE_TIMEOUT_MS } from "../../lib/client/node_requests.ts";
import { plural } from "../../lib/text/format.ts";
import type { Access, CommonFlags } from "./access.ts";
import { report } from "./output.ts";

/** How long the nodes may take to answer, and then again to serve, unless `--timeout` is given. */
const WAIT_MS = 20_000;
const ASK_AGAIN_MS = 250;

export async function init(access: Access, { timeout = WAIT_MS }: CommonFlags): Promise<number> {
  requireSecret(access.secret);
  const created = await untilDone(timeout, () => create(access)).catch((error) => {
    const { kind, message, request } = asFailure(error);
    const isAnswered = request?.status === 409 || request?.status === 503;
    throw new ClusterError(
      kind,
      `no cluster was created: ${isAnswered ? request.message : message}`,
    );
  });
  const { reached } = await untilDone(timeout, () => serving(access, created)).catch((error) => {
    const { kind, message } = asFailure(error);
    if (kind !== "failed") throw error;
    throw new ClusterError(kind, `the cluster exists, but does not serve yet: ${message}`);
  });
  const { cluster, clusterId, config: { n, r, w } } = reached[0].status;
  const members = reached.map(({ id }) => id);
  report(access.isJson, { created, cluster, clusterId, n, r, w, members }, [
    `Cluster ${cluster} ${created ? "was created" : "exists already, without keys"}: ` +
    `${plural(members.length, "member")}, N=${n} R=${r} W=${w}, id ${clusterId}`,
  ]);
  return 0;
}

/** Repeats `step` for as long as it fails in a way that may pass, but at most for `waitMs`. */
async function untilDone<T>(waitMs: number, step: () => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + waitMs;
  for (;; await pollDelay(undefined, ASK_AGAIN_MS)) {
    try {
      return await step();
    } catch (error) {
      if (asFailure(error).kind !== "failed" || performance.now() > deadlineMs) throw error;
    }
  }
}

/** Asks a waiting node for the cluster. Returns false if the nodes have one already. */
async function create(access: Access): Promise<boolean> {
  const answers = await Promise.all(access.urls.map((url) => statusAt(access, url)));
  const failures = answers.filter((answer) => answer instanceof ClusterError);
  if (failures.length < answers.length) return false;
  const url = access.urls[failures.findIndex(isWaiting)];
  if (url === undefined) throw noAnswer(failures);
  const timeoutMs = Math.max(access.timeoutMs, CHANGE_TIMEOUT_MS);
  return (await access.ask(url, "POST /init", { timeoutMs })).created;
}

/** Returns the members if all of them serve, and throws otherwise. */
async function serving(access: Access, isCreated: boolean): Promise<Members> {
  const cluster = await access.members();
  if (!isCreated) requireUnused(cluster);
  if (cluster.unreached[0] !== undefined) throw cluster.unreached[0].failure;
  const query = { quorum: true };
  await Promise.all(cluster.reached.map(({ url }) => access.ask(url, "GET /ready", { query })));
  return cluster;
}

/**
 * Throws if the cluster has records. A cluster without any may be the work of an `init` that was
 * interrupted, and is as good as a new one.
 */
function requireUnused({ reached }: Members): void {
  if (reached.every(({ status }) => status.keys === 0)) return;
  const { cluster, clusterId } = reached[0].status;
  const exists = `the nodes have the cluster ${cluster} with the id ${clusterId}, which holds keys`;
  throw new ClusterError("unfit", `nothing has changed: ${exists}`);
}
