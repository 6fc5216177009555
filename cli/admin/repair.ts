/**
 * `admin repair`: each member in turn compares its Merkle trees with those of its co-owners, and
 * they exchange what differs. Only one member does so at a time, so that the others stay free for
 * clients.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { type Survey, survey } from "../../cluster/client/loss.ts";
import { findAgain } from "../../cluster/client/members.ts";
import { type Finding, findingsOf } from "../../lib/health/findings.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { formatAbout, plural } from "../../lib/text/format.ts";
import { showProgress } from "../progress.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { askerOf, findingLines, lossFields } from "./findings.ts";
import { printable, report, table } from "./output.ts";

const POLL_MS = 1_000;
/**
 * The timeout is a day, because a comparison of much data takes long. The command gives up sooner
 * if the node stops answering its status requests.
 */
const COMPARISON_TIMEOUT_MS = 24 * 3_600_000;

type Comparison = Shape<"AntiEntropy">;

interface Outcome {
  readonly id: string;
  /** The number of ranges that the member has compared. A range counts once for each co-owner. */
  readonly ranges: number;
  readonly rangesDiffering: number;
  readonly keysRepaired: number;
  /** The reasons why this member's repair is incomplete; empty if it succeeded. */
  readonly problems: readonly string[];
}

export async function repair(access: Access): Promise<number> {
  const before = await survey(access, await access.members());
  const { members, reached } = before.cluster;
  const startedAtMs = performance.now();
  // A member that is still building its trees would refuse the comparisons of the others. A member
  // that fails to answer here is reported when its own turn comes.
  showProgress("Waiting for the members' Merkle trees");
  await Promise.all(reached.map(({ url }) => untilTreesBuilt(access, url).catch(asFailure)));
  const nodes: Outcome[] = [];
  const failures: ClusterError[] = [];
  for (const member of members) {
    showProgress(printable(`Repairing ${member.id} (${nodes.length + 1} of ${members.length})`));
    const answer = "failure" in member
      ? member.failure
      : await repairAt(access, member.url).catch(asFailure);
    if (answer instanceof ClusterError) failures.push(answer);
    nodes.push(outcomeOf(member.id, answer));
  }
  // If every member has failed and one has refused, the cause is the same everywhere: for example a
  // wrong secret, or anti-entropy that is switched off.
  const refusal = failures.find(({ kind }) => kind === "refused");
  if (refusal !== undefined && failures.length === members.length) throw refusal;
  // The cluster is surveyed again for the findings, as a comparison can reveal damaged records.
  const after = await findAgain(access, before.cluster).then((found) => survey(access, found))
    .catch(asFailure);
  const surveyed = after instanceof ClusterError ? before : after;
  const { losses } = surveyed;
  const complete = nodes.every(({ problems }) => problems.length === 0);
  const asker = { ...askerOf(access, surveyed), hasRepaired: complete };
  const findings = findingsOf(surveyed.view, asker).filter((each) => each.grave || isDamage(each));
  const recordsReplaced = replacedBetween(before, surveyed);
  const keysRepaired = nodes.reduce((sum, node) => sum + node.keysRepaired, 0);
  const numeric = ["RANGES COMPARED", "DIFFERING", "KEYS REPAIRED"];
  const rows = nodes.map(({ id, ranges, rangesDiffering, keysRepaired }) =>
    [id, ranges, rangesDiffering, keysRepaired].map((cell) => cell.toLocaleString("en"))
  );
  const took = formatAbout(performance.now() - startedAtMs);
  const found = complete && nodes.every(({ rangesDiffering }) => rangesDiffering === 0)
    ? `all replicas were equal${findings.some(isDamage) ? ", except for damaged records" : ""}`
    : `${plural(keysRepaired, "copy of a key", "copies of keys")} repaired`;
  const result = {
    complete,
    keysRepaired,
    recordsReplaced,
    ...lossFields(losses),
    findings,
    nodes,
  };
  report(access.isJson, result, [
    ...table(["NODE", ...numeric], rows, numeric),
    "",
    ...nodes.flatMap(({ id, problems }) => problems.map((problem) => `${id}: ${problem}`)),
    `${complete ? "Done in" : "Incomplete after"} ${took}: ${found}.`,
    ...recordsReplaced > 0
      ? [`The nodes have replaced ${plural(recordsReplaced, "damaged record")}.`]
      : [],
    ...findingLines(findings),
  ]);
  return complete && !findings.some(({ grave }) => grave) ? 0 : EXIT_UNWELL;
}

function isDamage({ code }: Finding): boolean {
  return code === "record-unreadable" || code === "record-lost";
}

/**
 * Returns how many damaged records the nodes replaced between two surveys. Nodes do that by
 * themselves, so the comparisons do not count those records.
 */
function replacedBetween(before: Survey, after: Survey): number {
  const earlier = new Map(
    before.cluster.reached.map(({ id, status }) => [id, status.counters.recovered]),
  );
  return after.cluster.reached
    .map(({ id, status }) => status.counters.recovered - (earlier.get(id) ?? Infinity))
    .reduce((sum, replaced) => sum + Math.max(0, replaced), 0);
}

/**
 * Runs anti-entropy on one member, and once more if some keys have failed. A key fails while a node
 * replaces its damaged record, so only a second failure counts.
 */
async function repairAt(access: Access, url: string): Promise<Comparison> {
  const first = await compare(access, url);
  if (first.exchanges.every(({ keysFailed }) => keysFailed === 0)) return first;
  await sleep(POLL_MS);
  const second = await compare(access, url).catch(asFailure);
  if (second instanceof ClusterError) return first;
  const exchanges = first.exchanges.map((exchange) => {
    const again = second.exchanges.find(({ peer, completed }) =>
      completed && peer === exchange.peer
    );
    const keysFailed = again?.keysFailed ?? exchange.keysFailed;
    const keysRepaired = exchange.keysRepaired + (again?.keysRepaired ?? 0);
    return { ...exchange, keysRepaired, keysFailed };
  });
  return { ...first, exchanges };
}

/**
 * Waits for the member's Merkle trees, which a node rebuilds after each start and each move of a
 * range. With anti-entropy switched off, the node never builds them, and there is no wait.
 */
async function untilTreesBuilt(access: Access, url: string): Promise<void> {
  for (;;) {
    const { config, ready, antiEntropy } = await access.ask(url, "GET /status");
    if (config.antiEntropyIntervalMs === 0 || !ready || antiEntropy.ready) return;
    await sleep(POLL_MS);
  }
}

async function compare(access: Access, url: string): Promise<Comparison> {
  await untilTreesBuilt(access, url);
  const over = new AbortController();
  const { signal } = over;
  const fallsSilent = async () => {
    for (;;) {
      await sleep(POLL_MS, null, { signal });
      await access.ask(url, "GET /status", { signal });
    }
  };
  const order = { body: {}, timeoutMs: COMPARISON_TIMEOUT_MS, signal };
  try {
    return await Promise.race([access.ask(url, "POST /anti-entropy", order), fallsSilent()]);
  } finally {
    over.abort();
  }
}

function outcomeOf(id: string, answer: Comparison | ClusterError): Outcome {
  if (answer instanceof ClusterError) {
    return { id, ranges: 0, rangesDiffering: 0, keysRepaired: 0, problems: [answer.message] };
  }
  const { exchanges, unreachable } = answer;
  const sum = (name: "ranges" | "rangesDiffering" | "keysRepaired" | "keysFailed") =>
    exchanges.reduce((total, exchange) => total + exchange[name], 0);
  const missed = [...unreachable, ...exchanges.flatMap((each) => each.completed ? [] : each.peer)];
  const failed = sum("keysFailed");
  return {
    id,
    ranges: sum("ranges"),
    rangesDiffering: sum("rangesDiffering"),
    keysRepaired: sum("keysRepaired"),
    problems: [
      ...missed.length > 0 ? [`it could not compare with ${missed.join(", ")}`] : [],
      ...failed > 0
        ? [`${plural(failed, "copy of a key", "copies of keys")} could not be repaired`]
        : [],
    ],
  };
}
