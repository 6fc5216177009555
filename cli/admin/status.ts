/** `admin status`: prints a row for each member, and says whether the cluster is healthy. */
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { type Survey, survey } from "../../cluster/client/loss.ts";
import { judge, type Judgement, NO_ANSWER } from "../../lib/health/findings.ts";
import { shareOf } from "../../lib/health/health.ts";
import { waitingFinding } from "../../lib/health/waiting.ts";
import type { TransfersState } from "../../lib/dynamo/types/admin.ts";
import type { KvAccess } from "../../lib/node_api/kv_access.ts";
import type { NodeStatus } from "../../lib/node_api/routes.ts";
import { formatBytes, formatShare, plural, wordFor } from "../../lib/text/format.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { askerOf, findingLines, lossFields } from "./findings.ts";
import {
  cutOffFrom,
  findMembers,
  isWaiting,
  type Members,
  type ReachedMember,
} from "../../cluster/client/members.ts";
import { lastRestoreOf, restoreField, restoreLines } from "./last_restore.ts";
import { type AdminWarning, lagWarnings } from "./member_warnings.ts";
import { report, table } from "./output.ts";
import { upkeepLines } from "./upkeep_table.ts";

type State = "up" | "leaving" | "recovering" | "not-ready" | "waiting" | "down";

/**
 * One member's row in the status table. `version`, `kvAccess` and the counts are null if the member
 * does not answer.
 */
interface Row {
  readonly id: string;
  readonly url: string;
  readonly state: State;
  readonly version: string | null;
  readonly kvAccess: KvAccess | null;
  /**
   * The fraction of all keys that the member owns, from 0 to 1. The members' shares add up to N.
   */
  readonly share: number;
  readonly keys: number | null;
  /** Also null while the member is counting its keys. */
  readonly liveKeys: number | null;
  readonly deletedKeys: number | null;
  readonly upkeep: NodeStatus["upkeep"] | null;
  readonly hints: number | null;
  readonly bytesOnDisk: number | null;
  readonly warnings: readonly string[];
  /** The code of each entry in `warnings`, in the same order. */
  readonly warningCodes: readonly string[];
}

interface Examination extends Survey {
  readonly nodes: readonly Row[];
  readonly transfers: ReadonlyMap<string, TransfersState | ClusterError>;
  /** The number of transfers still to be made, or null if no member has reported its transfers. */
  readonly transfersLeft: number | null;
  readonly judgement: Judgement;
}

export async function status(access: Access, flags: { readonly strict?: true }): Promise<number> {
  const found = await findMembers(access, access.urls).catch((error) => {
    // A script that reads `--json` still gets an object when the whole cluster is down.
    const { kind, message } = asFailure(error);
    const finding = isWaiting(error) ? waitingFinding(access.urls, access.flags) : NO_ANSWER;
    const nothing = { healthy: false, nodes: [], findings: [finding], error: message };
    if (kind !== "refused") report(access.isJson, nothing, findingLines([finding]).slice(1));
    throw error;
  });
  const examined = await examine(access, found);
  const { cluster, losses, nodes, transfersLeft, judgement: { findings } } = examined;
  const { cluster: name, clusterId, config: { n, r, w } } = cluster.reached[0].status;
  const healthy = !findings.some(({ grave }) => grave);
  const facts = { cluster: name, clusterId, n, r, w, transfersLeft, ...lossFields(losses) };
  const restore = lastRestoreOf(cluster.reached.map(({ status }) => status));
  const notes = [
    ...restoreLines(restore, Date.now()),
    ...transfersLeft ? [`${plural(transfersLeft, "transfer")} left.`] : [],
    ...exposureLines(nodes),
    ...nodes.length === 1 ? ["Each key has only one copy."] : [],
    ...healthy ? [healthyLine(findings.length)] : [],
  ];
  report(access.isJson, { healthy, ...facts, restore: restoreField(restore), findings, nodes }, [
    `Cluster ${name}: ${plural(nodes.length, "member")}, N=${n} R=${r} W=${w}, id ${clusterId}`,
    "",
    ...tableOf(nodes),
    ...upkeepLines(cluster.reached.map(({ status }) => status)),
    ...notes.length > 0 ? ["", ...notes] : [],
    ...findingLines(findings),
  ]);
  const isWarned = nodes.some(({ warnings }) => warnings.length > 0);
  return healthy && !(flags.strict && isWarned) ? 0 : EXIT_UNWELL;
}

/**
 * Collects the members' reports, and judges the cluster's health. Both `status` and `safe-to-stop`
 * use the result.
 */
export async function examine(access: Access, found: Members): Promise<Examination> {
  const surveyed = await survey(access, found);
  const { cluster, view } = surveyed;
  const transfers = await transfersOf(access, cluster);
  const states = [...transfers.values()].flatMap((each) => "left" in each ? each : []);
  const leaving = cluster.members.filter(({ isLeaving }) => isLeaving).map(({ id }) => id);
  const ownedBy = (id: string): number =>
    shareOf(view.ranges.filter(({ primaries }) => primaries.includes(id)));
  const holders = cluster.reached.map(({ id, status }) => ({ ...status, share: ownedBy(id) }));
  const nodes = await Promise.all(cluster.members.map(async (member): Promise<Row> => {
    const { id, url } = member;
    const known = { id, url, share: ownedBy(id) };
    if ("status" in member) {
      const lag = lagWarnings({ ...member.status, ...known }, holders);
      return { ...known, ...await stateOf(access, member, cluster, transfers.get(id), lag) };
    }
    const unknown = { version: null, kvAccess: null, keys: null, hints: null, bytesOnDisk: null };
    const uncounted = { liveKeys: null, deletedKeys: null, upkeep: null };
    const warned = warningFields([{ code: "down", text: member.failure.message }]);
    const state = isWaiting(member.failure) ? "waiting" : "down";
    return { ...known, state, ...unknown, ...uncounted, ...warned };
  }));
  const reports = await Promise.all(nodes.map(async ({ id, url, warnings, warningCodes }) => {
    const own = cluster.reached.find((member) => member.id === id)?.status;
    const files = own && await access.files(url, own);
    return [id, own ? { ...own, ...files, warnings, warningCodes } : null] as const;
  }));
  const lefts = states.map(({ left }) => left);
  const transfersLeft = lefts.length === 0 ? null : Math.max(...lefts);
  const asker = { ...askerOf(access, surveyed), transfersLeft: transfersLeft ?? 0, leaving };
  const judgement = judge({ ...view, members: new Map(reports) }, asker);
  return { ...surveyed, nodes, transfers, transfersLeft, judgement };
}

/**
 * Returns the line that declares the cluster healthy. It points to any warnings, as a warning may
 * concern the data, for example after a restore.
 */
function healthyLine(warnings: number): string {
  const caveat = warnings === 0 ? "" : ` But see the ${wordFor(warnings, "warning")} below.`;
  return `Healthy: all members are up and ready.${caveat}`;
}

/**
 * Returns lines that name the nodes without a client token or without TLS. Such nodes do not make a
 * cluster unhealthy, as both are rolled out one node at a time.
 */
export function exposureLines(nodes: readonly Row[]): string[] {
  const ids = (holds: (node: Row) => boolean) => nodes.filter(holds).map(({ id }) => id).join(", ");
  const open = ids(({ kvAccess }) => kvAccess === "open");
  const guarded = ids(({ kvAccess }) => kvAccess === "token");
  const cleartext = ids(({ url }) => url.startsWith("http:"));
  const hasTls = nodes.some(({ url }) => url.startsWith("https:"));
  return [
    open &&
    `Open without a token: ${open}.${guarded && ` A token is required only at ${guarded}.`}`,
    hasTls && cleartext && `Without TLS: ${cleartext}. The secret goes there in cleartext.`,
  ].flatMap((line) => line || []);
}

/** Joins the warnings that `admin` has `found` about a member with the member's `own` warnings. */
function warningFields(
  found: readonly AdminWarning[],
  own: Pick<NodeStatus, "warnings" | "warningCodes"> = { warnings: [], warningCodes: [] },
): Pick<Row, "warnings" | "warningCodes"> {
  return {
    warnings: [...found.map(({ text }) => text), ...own.warnings],
    warningCodes: [...found.map(({ code }) => code), ...own.warningCodes],
  };
}

/**
 * Asks each member for its transfers. Returns an empty map if no secret was given, and throws if no
 * member accepts the secret.
 */
async function transfersOf(
  access: Access,
  { reached }: Members,
): Promise<Map<string, TransfersState | ClusterError>> {
  if (access.secret === undefined) return new Map();
  const answers = await access.askEach(reached, "GET /membership/transfers");
  if ([...answers.values()].every(isSecretRefused)) throw answers.get(reached[0].id);
  return answers;
}

function isSecretRefused(answer: unknown): boolean {
  return answer instanceof ClusterError && answer.request?.status === 401;
}

async function stateOf(
  access: Access,
  member: ReachedMember,
  cluster: Members,
  transfers: TransfersState | ClusterError | undefined,
  lag: readonly AdminWarning[],
): Promise<Omit<Row, "id" | "url" | "share">> {
  const { ready, recovery, version, kvAccess, keys, hints, bytesOnDisk } = member.status;
  const { liveKeys, deletedKeys, upkeep } = member.status;
  const found: AdminWarning[] = [];
  if (!ready) {
    const answer = await access.ask(member.url, "GET /ready").catch(asFailure);
    const text = answer instanceof ClusterError ? answer.request?.message ?? answer.message : null;
    if (text !== null && !member.status.warnings.some((own) => own.startsWith(text))) {
      found.push({ code: "not-ready", text });
    }
  }
  if (recovery.status !== "settled") {
    const text = `reads do not use its disk yet: it waits for ${recovery.waitingFor.join(", ")}`;
    found.push({ code: "recovering", text });
  } else found.push(...lag);
  const cutOff = cutOffFrom(member, cluster).join(", ");
  if (cutOff !== "") found.push({ code: "cut-off", text: `it does not reach ${cutOff}` });
  if (isSecretRefused(transfers)) {
    found.push({ code: "secret-refused", text: "it refuses the secret that other members accept" });
  }
  let state: State = member.isLeaving ? "leaving" : "up";
  if (!ready) state = "not-ready";
  else if (recovery.status === "recovering") state = "recovering";
  return {
    state,
    version,
    kvAccess,
    keys,
    liveKeys,
    deletedKeys,
    upkeep,
    hints: Object.values(hints).reduce((sum, count) => sum + count, 0),
    bytesOnDisk,
    ...warningFields(found, member.status),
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
