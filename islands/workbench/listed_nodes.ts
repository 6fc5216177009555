/** A question may list its nodes, with zones and weights. The control "Nodes" gives only a number. */
import { NODES_MAX } from "../../lib/config/fields.ts";
import { listOf, type Question } from "./question.ts";

/** New nodes fill the zones in turn. Null if there is no list, or if it cannot have that length. */
export function resizedList(question: Question, count: unknown): Question[] | null {
  const listed = listOf(question.nodes);
  const isCount = typeof count === "number" && Number.isInteger(count) && count > 0;
  if (!isCount || count > NODES_MAX || !isPlaced(listed)) return null;
  const zones = [...new Set(listed.map(({ zone }) => zone))];
  const taken = new Set([...listed, ...listOf(question.spares)].map(({ id }) => id));
  const nodes = listed.slice(0, count);
  for (let number = nodes.length + 1; nodes.length < count; number++) {
    const [id, zone] = [`n${number}`, zones[nodes.length % zones.length]];
    if (!taken.has(id)) nodes.push(zone === undefined ? { id } : { id, zone });
  }
  return nodes;
}

/** What an edit has done to the list besides changing its length, if that can move a figure. */
export function listNote(earlier: Question, later: Question): string | null {
  const [olds, news] = [listOf(earlier.nodes), listOf(later.nodes)];
  if (!isPlaced(olds)) return null;
  if (news.length === 0) {
    return "The nodes are no longer listed, so the list's zones and weights are gone. To keep them, go Back and give one number at a time.";
  }
  if (news.length <= olds.length || listOf(later.faults).length === 0) return null;
  return "No fault names a new node. So faults that hit a whole zone may hit only a part of it here.";
}

function isPlaced(nodes: readonly Question[]): boolean {
  return nodes.some(({ zone, weight = 1 }) => zone !== undefined || weight !== 1);
}
