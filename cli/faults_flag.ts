/** The flag `--faults` of the commands that simulate. */
import { FAULT_KINDS, type FaultKind } from "../lib/simulation/faults/faults.ts";
import { EXIT_REFUSED, fail, items } from "./options.ts";

/** The faults in a list. Exits with 2 for an unknown fault. */
export function kindsOf(list: string): readonly FaultKind[] {
  if (list === "none") return [];
  if (list === "all") return FAULT_KINDS;
  const refuse = (why: string) =>
    fail(`--faults must be none, all, or some of ${FAULT_KINDS.join(", ")}: ${why}`, EXIT_REFUSED);
  return items(list).map((name) =>
    FAULT_KINDS.find((kind) => kind === name) ??
      refuse(
        name === "none" || name === "all"
          ? `it is '${list}', but '${name}' must be alone`
          : `'${name}' is unknown`,
      )
  );
}
