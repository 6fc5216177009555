/** Reads the deviations of an ordered run. `world/event_order.ts` says what they do. */
import type { Fields } from "../../config/fields.ts";
import { readFault } from "../../faults/read_fault.ts";
import { type Deviation, DEVIATION_KINDS } from "../world/event_order.ts";

export const DEVIATIONS_MAX = 1_000;

/**
 * Matches the name of an event: a description, and then a number that counts the events of that
 * description.
 */
const EVENT = /^.{1,300} [1-9]\d{0,8}$/s;
const EVENT_DESCRIPTION = "the name of an event, such as 'n1>n2 replica.put 1'";

export function readDeviation(fields: Fields, nodes: readonly string[]): Deviation {
  const next = fields.text("next", EVENT, EVENT_DESCRIPTION);
  const kind = fields.oneOf("do", DEVIATION_KINDS);
  const deviation = { next, ...readBody(kind, fields, nodes) };
  fields.refuseOthers();
  return deviation;
}

type Body = Deviation extends infer Each ? Each extends Deviation ? Omit<Each, "next"> : never
  : never;

function readBody(kind: Deviation["do"], fields: Fields, nodes: readonly string[]): Body {
  switch (kind) {
    case "delay":
      return fields.has("until")
        ? { do: kind, until: fields.text("until", EVENT, EVENT_DESCRIPTION) }
        : { do: kind };
    case "lose":
    case "duplicate":
      return { do: kind };
    case "begin":
      return { do: kind, event: fields.text("event", EVENT, EVENT_DESCRIPTION) };
    case "fault":
      return { do: kind, fault: readFault(fields.object("fault"), nodes) };
    case "draw":
      return {
        do: kind,
        index: fields.integer("index", 0, 1_000_000),
        by: fields.integer("by", 1, 2 ** 32 - 1),
      };
  }
}
