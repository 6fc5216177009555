/**
 * Reconciles the "Nodes" control, which holds a number, with a question that lists its nodes with
 * zones and weights.
 */
import { NODES_MAX } from "../../lib/config/fields.ts";
import { listed } from "../../lib/text/format.ts";
import { listOf, type Question, valuesAt } from "./question.ts";

/** True if the question lists its nodes with zones or weights, which a mere count would lose. */
export function listsNodes(question: Question): boolean {
  return listOf(question.nodes).some(({ zone, weight = 1 }) => zone !== undefined || weight !== 1);
}

/**
 * Returns the list of nodes cut or extended to `count`, or null if that is no valid count. New
 * nodes go into the zones in turn.
 */
export function resizedList(question: Question, count: unknown): Question[] | null {
  const given = listOf(question.nodes);
  const isCount = typeof count === "number" && Number.isInteger(count) && count > 0;
  if (!isCount || count > NODES_MAX) return null;
  const zones = zonesOf(question);
  const taken = new Set([...given, ...listOf(question.spares)].map(({ id }) => id));
  const nodes = given.slice(0, count);
  for (let number = nodes.length + 1; nodes.length < count; number++) {
    const id = `n${number}`;
    const zone = zones[nodes.length % zones.length];
    if (!taken.has(id)) nodes.push(zone === undefined ? { id } : { id, zone });
  }
  return nodes;
}

/**
 * Returns a note if an edit has removed a zone's last node, or else null. The user needs to know,
 * because the zone does not come back when the list grows again.
 */
export function lostZonesNote(earlier: Question, later: Question): string | null {
  const lost = zonesOf(earlier).filter((zone) => zone && !zonesOf(later).includes(zone));
  if (lost.length === 0 || !Array.isArray(later.nodes)) return null;
  const zones = listed(lost.map(String));
  return `No node is left in ${zones}, and new ones will not go there. Back undoes this.`;
}

export function isListUnused(question: Question): boolean {
  return listsNodes(question) && valuesAt(question, "nodes").length > 0;
}

/**
 * Returns a warning if the list of nodes is ignored, or if faults hit only a part of a zone.
 * Otherwise returns null. The question must be `flattened`.
 */
export function listWarning(question: Question): string | null {
  if (!listsNodes(question)) return null;
  if (isListUnused(question)) {
    return "While the number of nodes is varied, their list's zones and weights are not used, so faults may hit other copies than meant. To keep them, give one number at a time.";
  }
  const named = listOf(question.faults).map(({ node }) => node);
  const parts = zonesOf(question).filter(Boolean).flatMap((zone) => {
    const nodes = listOf(question.nodes).filter((each) => each.zone === zone);
    const hitCount = nodes.filter(({ id }) => named.includes(id)).length;
    const isPartlyHit = hitCount > 0 && hitCount < nodes.length;
    return isPartlyHit ? `${hitCount} of the ${nodes.length} nodes in ${zone}` : [];
  });
  return parts.length === 0 ? null : `Faults hit only a part of a zone: ${listed(parts)}.`;
}

function zonesOf(question: Question): unknown[] {
  return [...new Set(listOf(question.nodes).map(({ zone }) => zone))];
}
