/**
 * `admin key K`: shows what each member stores of a key. It reads each disk directly, so it starts
 * no read repair.
 */
import { asFailure, ClusterError } from "../../cluster/client/cluster_error.ts";
import { survey } from "../../cluster/client/loss.ts";
import { utf8Length } from "../../lib/dynamo/requests/request_options.ts";
import { KEY_BYTES_MAX } from "../../lib/dynamo/types/config.ts";
import type { Shape } from "../../lib/node_api/routes.ts";
import { formatBytes, plural } from "../../lib/text/format.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { report, table } from "./output.ts";

const VALUE_CHARACTERS_SHOWN = 60;

type ShownVersion = Shape<"Version">;

interface Holder {
  readonly id: string;
  readonly owner: boolean;
  /** The members for which this node holds the record as a hint. */
  readonly hintFor: readonly string[];
  /**
   * The versions that this node stores. Null if the node could not be read; `error` then says why.
   */
  readonly siblings: readonly ShownVersion[] | null;
  readonly error: string | null;
}

export async function showKey(access: Access, key: string): Promise<number> {
  if (["", ".", ".."].includes(key) || utf8Length(key) > KEY_BYTES_MAX) {
    const rule = `a key must have 1 to ${KEY_BYTES_MAX} bytes of UTF-8, and cannot be '.' or '..'`;
    throw new ClusterError("refused", rule);
  }
  const { cluster, view, losses } = await survey(access, await access.members());
  const { members, reached } = cluster;
  const place = await access.ask(reached[0].url, "GET /ring/{key}", { key });
  const owners = place.preferenceList.filter(({ primary }) => primary).map(({ id }) => id);
  const answers = await Promise.all(members.map(async (member) => {
    if ("failure" in member) return [member.id, member.failure] as const;
    return [member.id, await access.record(member.url, key).catch(asFailure)] as const;
  }));
  const refusals = answers.map(([, answer]) => answer)
    .filter((answer) => answer instanceof ClusterError && answer.request?.status === 401);
  if (refusals.length === reached.length) throw refusals[0];
  const nodes = answers.map(([id, answer]) => holderOf(id, owners.includes(id), answer))
    .filter(({ owner, siblings }) => owner || siblings?.length !== 0)
    .sort((a, b) => Number(b.owner) - Number(a.owner));
  const [consistent, verdict] = verdictOf(nodes);
  const start = view.ranges[place.partition]?.start ?? "";
  const lost = losses.lost.starts.includes(start);
  const doubtful = losses.doubtful.starts.includes(start);
  const state = lost ? "lost" : "in doubt";
  const facts = { key, range: place.partition, owners, consistent, lost, doubtful, nodes };
  report(access.isJson, facts, [
    `Key ${JSON.stringify(key)} is in range ${place.partition}, owned by ${owners.join(", ")}.`,
    "",
    ...table(["NODE", "ROLE", "VERSION", "WRITTEN", "TYPE", "VALUE"], nodes.flatMap(rowsOf)),
    "",
    ...nodes.flatMap(({ id, error }) => error === null ? [] : `${id}: ${error}`),
    verdict,
    ...lost || doubtful
      ? [`Its range is ${state}: a missing disk may have versions of it. See \`status\`.`]
      : [],
  ]);
  return consistent && !lost ? 0 : EXIT_UNWELL;
}

function holderOf(
  id: string,
  owner: boolean,
  answer: Shape<"HeldRecord"> | null | ClusterError,
): Holder {
  if (answer instanceof ClusterError) {
    return { id, owner, hintFor: [], siblings: null, error: answer.message };
  }
  const hintFor = answer?.hintFor.map(({ node }) => node) ?? [];
  return { id, owner, hintFor, siblings: answer?.siblings ?? [], error: null };
}

/**
 * Returns true if all owners have answered with the same versions, and a sentence that states the
 * verdict.
 */
function verdictOf(nodes: readonly Holder[]): [boolean, string] {
  const held = nodes.filter(({ owner }) => owner).map(({ siblings }) => siblings);
  const reported = held.filter((siblings) => siblings !== null);
  if (new Set(reported.map((siblings) => siblings.map(nameOf).sort().join())).size > 1) {
    return [false, "The owners differ. A read of the key, or `repair`, makes them equal."];
  }
  if (reported.length < held.length) return [false, "Not all owners have answered."];
  const count = reported[0]?.length ?? 0;
  if (count === 0) return [true, "No owner has the key."];
  return [true, `All owners have the same ${count === 1 ? "version" : plural(count, "sibling")}.`];
}

function rowsOf({ id, owner, hintFor, siblings }: Holder): string[][] {
  const roles = [...owner ? ["owner"] : [], ...hintFor.map((node) => `hint for ${node}`)];
  const holder = [id, roles.join(", ") || "no owner"];
  if (!siblings?.length) return [[...holder, siblings === null ? "unknown" : "none"]];
  return siblings.map((version) => [
    ...holder,
    nameOf(version),
    new Date(version.stampUs / 1_000).toISOString().replace(/\.\d+/, ""),
    version.contentType,
    valueOf(version),
  ]);
}

function nameOf({ dot }: ShownVersion): string {
  return dot.join(":");
}

function valueOf({ value, valueBase64 }: ShownVersion): string {
  if (valueBase64 !== undefined) {
    return `(${formatBytes(Uint8Array.fromBase64(valueBase64).length)})`;
  }
  if (value === undefined) return "(deleted)";
  const shown = JSON.stringify(value.slice(0, VALUE_CHARACTERS_SHOWN));
  return value.length > VALUE_CHARACTERS_SHOWN
    ? `${shown}... (${formatBytes(utf8Length(value))})`
    : shown;
}
