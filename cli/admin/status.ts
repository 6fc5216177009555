/** `admin status`: a row for each member, and whether the cluster is healthy. */
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { survey } from "../../cluster/client/loss.ts";
import { whyUnhealthy } from "../../lib/dynamo/health.ts";
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import { formatBytes, formatShare, plural } from "../../lib/text/format.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { lossFields, lossLines } from "./loss.ts";
import {
  cutOffFrom,
  findMembers,
  type Members,
  type ReachedMember,
} from "../../cluster/client/members.ts";
import { report, table } from "./output.ts";

type State = "up" | "leaving" | "recovering" | "not-ready" | "down";

/** The version and the counts are null for a member that does not answer. */
interface Row {
  readonly id: string;
  readonly url: string;
  readonly state: State;
  readonly version: string | null;
  /** The part of all keys that it owns, 0 to 1. The shares add up to N. */
  readonly share: number;
  readonly keys: number | null;
  readonly hints: number | null;
  readonly bytesOnDisk: number | null;
  readonly warnings: readonly string[];
}

export async function status(access: Access, flags: { readonly strict?: true }): Promise<number> {
  const found = await findMembers(access, access.urls).catch((error) => {
    // A script that reads the object gets one also when the whole cluster is down.
    const { kind, message } = asFailure(error);
    const nothing = { healthy: false, nodes: [], error: message };
    if (kind !== "refused") report(access.isJson, nothing, []);
    throw error;
  });
  const { cluster, view, loss } = await survey(access, found);
  const { cluster: name, config: { n, r, w } } = cluster.reached[0].status;
  const transfers = await transfersOf(access, cluster);
  const nodes = await Promise.all(cluster.members.map(async (member): Promise<Row> => {
    const { id, url } = member;
    const owned = view.ranges.filter(({ primaries }) => primaries.includes(id));
    const known = { id, url, share: owned.reduce((sum, { share }) => sum + share, 0) };
    if ("status" in member) {
      return { ...known, ...await stateOf(access, member, cluster, transfers.get(id)) };
    }
    const unknown = { version: null, keys: null, hints: null, bytesOnDisk: null };
    return { ...known, state: "down", ...unknown, warnings: [member.failure.message] };
  }));
  const faults = whyUnhealthy(view);
  const lefts = [...transfers.values()].flatMap((each) => "left" in each ? each.left : []);
  const transfersLeft = lefts.length === 0 ? null : Math.max(...lefts);
  const healthy = faults.length === 0;
  const result = { healthy, cluster: name, n, r, w, transfersLeft, ...lossFields(loss), nodes };
  report(access.isJson, result, [
    `Cluster ${name}: ${plural(nodes.length, "member")}, N=${n} R=${r} W=${w}`,
    "",
    ...tableOf(nodes),
    "",
    ...nodes.flatMap(({ id, warnings }) => warnings.map((warning) => `${id}: ${warning}`)),
    ...transfersLeft ? [`${plural(transfersLeft, "transfer")} left.`] : [],
    ...lossLines(loss),
    healthy ? "Healthy: all members are up and ready." : `Not healthy: ${faults.join(", ")}.`,
  ]);
  const isWarned = nodes.some(({ warnings }) => warnings.length > 0);
  return healthy && !(flags.strict && isWarned) ? 0 : EXIT_UNWELL;
}

/** Empty without a secret. Throws if no member accepts the secret. */
async function transfersOf(
  access: Access,
  { reached }: Members,
): Promise<Map<string, TransfersState | ClusterError>> {
  if (access.secret === undefined) return new Map();
  const answers = await access.askEach(reached, "GET /membership/transfers");
  if ([...answers.values()].every(refusesSecret)) throw answers.get(reached[0].id);
  return answers;
}

function refusesSecret(answer: unknown): boolean {
  return answer instanceof ClusterError && answer.request?.status === 401;
}

async function stateOf(
  access: Access,
  member: ReachedMember,
  cluster: Members,
  transfers: TransfersState | ClusterError | undefined,
): Promise<Omit<Row, "id" | "url" | "share">> {
  // Only the releases 0.1.0 do not tell their version.
  const { ready, recovery, version = "0.1.0", keys, hints, bytesOnDisk } = member.status;
  const warnings = [...member.status.warnings];
  if (!ready) {
    const answer = await access.ask(member.url, "GET /ready").catch(asFailure);
    const why = answer instanceof ClusterError ? answer.request?.message ?? answer.message : null;
    if (why !== null && !warnings.includes(why)) warnings.unshift(why);
  }
  if (recovery.status !== "settled") {
    warnings.push(
      `its disk counts for no read yet: it waits for ${recovery.waitingFor.join(", ")}`,
    );
  }
  const cutOff = cutOffFrom(member, cluster);
  if (cutOff.length > 0) warnings.push(`it does not reach ${cutOff.join(", ")}`);
  if (refusesSecret(transfers)) warnings.push("it refuses the secret that other members accept");
  const serving = member.isLeaving ? "leaving" : "up";
  return {
    state: !ready ? "not-ready" : recovery.status === "recovering" ? "recovering" : serving,
    version,
    keys,
    hints: Object.values(hints).reduce((sum, count) => sum + count, 0),
    bytesOnDisk,
    warnings,
  };
}

function tableOf(nodes: readonly Row[]): string[] {
  const numeric = ["SHARE", "KEYS", "HINTS", "DISK", "WARNINGS"];
  const rows = nodes.map((node) => [
    node.id,
    node.url,
    node.state,
    node.version ?? "-",
    formatShare(node.share),
    node.keys?.toLocaleString("en") ?? "-",
    node.hints?.toLocaleString("en") ?? "-",
    node.bytesOnDisk === null ? "-" : formatBytes(node.bytesOnDisk),
    `${node.warnings.length}`,
  ]);
  return table(["NODE", "URL", "STATE", "VERSION", ...numeric], rows, numeric);
}
