/**
 * `admin repair`: each member in turn compares its Merkle trees with its co-owners, and they exchange
 * what differs. One member at a time, so that the others stay free for clients.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { survey } from "../../cluster/client/loss.ts";
import { findAgain } from "../../cluster/client/members.ts";
import type { NodeStatus, Shape } from "../../lib/node_api/routes.ts";
import { formatAbout, plural } from "../../lib/text/format.ts";
import { showProgress } from "../progress.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { findingLines, graveFindings, lossFields } from "./findings.ts";
import { printable, report, table } from "./output.ts";

const POLL_MS = 1_000;
/** A comparison takes as long as the data needs. It is given up sooner if its node falls silent. */
const COMPARISON_TIMEOUT_MS = 24 * 3_600_000;

type Comparison = Shape<"AntiEntropy">;

interface Outcome {
  readonly id: string;
  /** Each range counts once for each co-owner. */
  readonly ranges: number;
  readonly rangesDiffering: number;
  readonly keysRepaired: number;
  /** Why its repair is not complete. */
  readonly problems: readonly string[];
}

export async function repair(access: Access): Promise<number> {
  const { cluster } = await survey(access, await access.members());
  const { members } = cluster;
  const startedAtMs = performance.now();
  const nodes: Outcome[] = [];
  const failures: ClusterError[] = [];
  for (const member of members) {
    showProgress(printable(`Repairing ${member.id} (${nodes.length + 1} of ${members.length})`));
    const answer = "failure" in member
      ? member.failure
      : await repairAt(access, member.url, member.status).catch(asFailure);
    if (answer instanceof ClusterError) failures.push(answer);
    nodes.push(outcomeOf(member.id, answer));
  }
  // For example, the secret is wrong, or anti-entropy is switched off.
  const refusal = failures.find(({ kind }) => kind === "refused");
  if (refusal !== undefined && failures.length === members.length) throw refusal;
  // A comparison can bring damage to light, so the findings are those at its end.
  const surveyed = await survey(access, await findAgain(access, cluster));
  const { losses } = surveyed;
  const complete = nodes.every(({ problems }) => problems.length === 0);
  const keysRepaired = nodes.reduce((sum, node) => sum + node.keysRepaired, 0);
  const numeric = ["RANGES COMPARED", "DIFFERING", "KEYS REPAIRED"];
  const rows = nodes.map(({ id, ranges, rangesDiffering, keysRepaired }) =>
    [id, ranges, rangesDiffering, keysRepaired].map((cell) => cell.toLocaleString("en"))
  );
  const took = formatAbout(performance.now() - startedAtMs);
  const found = complete && nodes.every(({ rangesDiffering }) => rangesDiffering === 0)
    ? "all replicas were equal"
    : `${plural(keysRepaired, "copy of a key", "copies of keys")} repaired`;
  report(access.isJson, { complete, keysRepaired, ...lossFields(losses), nodes }, [
    ...table(["NODE", ...numeric], rows, numeric),
    "",
    ...nodes.flatMap(({ id, problems }) => problems.map((problem) => `${id}: ${problem}`)),
    `${complete ? "Done in" : "Incomplete after"} ${took}: ${found}.`,
    ...findingLines(graveFindings(access, surveyed, ["record-unreadable", "record-lost"])),
  ]);
  return complete && losses.lost.starts.length === 0 ? 0 : EXIT_UNWELL;
}

/** A key fails while a node replaces its damaged record, so only a second failure counts. */
async function repairAt(access: Access, url: string, status: NodeStatus): Promise<Comparison> {
  const first = await compare(access, url, status);
  if (first.exchanges.every(({ keysFailed }) => keysFailed === 0)) return first;
  await sleep(POLL_MS);
  const second = await compare(access, url, status);
  const exchanges = first.exchanges.map((exchange) => {
    const again = second.exchanges.find(({ peer, completed }) =>
      completed && peer === exchange.peer
    );
    const keysFailed = again?.keysFailed ?? exchange.keysFailed;
    const keysRepaired = exchange.keysRepaired + Math.max(0, exchange.keysFailed - keysFailed);
    return { ...exchange, keysRepaired, keysFailed };
  });
  return { ...first, exchanges };
}

async function compare(access: Access, url: string, status: NodeStatus): Promise<Comparison> {
  const look = async (signal?: AbortSignal) => {
    await sleep(POLL_MS, null, { signal });
    return await access.ask(url, "GET /status", { signal });
  };
  // A node builds its trees after each start, unless anti-entropy is switched off.
  const hasTrees = status.config.antiEntropyIntervalMs !== 0;
  while (hasTrees && status.ready && !status.antiEntropy.ready) status = await look();
  const over = new AbortController();
  const { signal } = over;
  const fallsSilent = async () => {
    for (;;) await look(signal);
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
      ...failed > 0 ? [`${plural(failed, "key")} could not be repaired`] : [],
    ],
  };
}
