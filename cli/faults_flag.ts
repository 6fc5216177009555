/** The flag `--faults` of `simulate` and `fuzz`. */
import { FAULT_NAMES, kindsNamed } from "../lib/faults/fault_aliases.ts";
import { FAULT_KINDS } from "../lib/faults/fault_table.ts";
import type { FaultKind } from "../lib/faults/faults.ts";
import { suggestion } from "../lib/text/suggestion.ts";
import { EXIT_REFUSED, fail, items } from "./options.ts";

/**
 * Returns the kinds of fault that a comma-separated list of kinds and aliases names. Exits with 2
 * for an unknown name.
 */
export function kindsOf(list: string): readonly FaultKind[] {
  if (list === "none") return [];
  if (list === "all") return FAULT_KINDS;
  return items(list).flatMap((item) => {
    const name = FAULT_NAMES.find((each) => each === item);
    if (name !== undefined) return kindsNamed(name);
    const why = item === "none" || item === "all"
      ? `it is '${list}', but '${item}' must be alone`
      : `'${item}' is unknown.${suggestion(item, FAULT_NAMES)}`;
    fail(`--faults must be none, all, or some of ${FAULT_KINDS.join(", ")}: ${why}`, EXIT_REFUSED);
  });
}
