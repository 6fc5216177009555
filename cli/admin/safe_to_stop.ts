/**
 * `admin safe-to-stop ID`: says whether every key keeps its quorums without that member. It uses
 * the same judgement as `admin status`.
 */
import { memberNamed } from "../../cluster/client/members.ts";
import type { NodeId } from "../../lib/dynamo/types/ids.ts";
import { type Access, EXIT_UNWELL } from "./access.ts";
import { report } from "./output.ts";
import { examine } from "./status.ts";

export async function safeToStop(access: Access, id: NodeId): Promise<number> {
  const { cluster, transfers, transfersLeft, judgement } = await examine(
    access,
    await access.members(),
  );
  // The id of a node that has left is accepted too: that node may still run, so an operator may ask
  // before stopping it.
  const hasLeft = cluster.reached.flatMap(({ status }) => status.members)
    .some((member) => member.id === id && member.memberStatus === "left");
  if (!hasLeft) memberNamed(cluster, id);
  // Without any member's report on transfers there is no verdict, as some transfers may be under
  // way.
  if (transfersLeft === null) throw transfers.get(cluster.reached[0].id);
  const { reasons, cures } = judgement.onStopping(id);
  const safe = reasons.length === 0;
  report(access.isJson, { id, safe, reasons }, [
    safe
      ? `It is safe to stop ${id}: every key keeps its quorums.`
      : `It is not safe to stop ${id}:`,
    ...reasons.map((reason) => `- ${reason}`),
    ...cures.map((code) =>
      `Waiting may not end this. If \`status\` says to stop or restart ${id} for [${code}], ` +
      "do so in spite of it."
    ),
  ]);
  return safe ? 0 : EXIT_UNWELL;
}
