/**
 * Reports which `DYNAMO_*` variables a node has used, and which are unknown. It shows no values.
 */
import { distance } from "fastest-levenshtein";
import type { Warning } from "../../lib/health/warnings.ts";
import { type GivenFlags, VARIABLES } from "./given_flags.ts";
import { NODES_VARIABLE } from "./nodes_variable.ts";
import { RING_SEED_VARIABLE } from "../system/ring_seed.ts";

export interface VariableReport {
  /** A log line that lists the used and overridden variables. Null if no known variable is set. */
  readonly summary: string | null;
  readonly warnings: readonly Warning[];
}

/** The variables that hold a credential directly, each with the flag whose file overrides it. */
const CREDENTIALS = new Map([
  ["DYNAMO_SECRET", "--secret-file"],
  ["DYNAMO_KV_TOKEN", "--kv-token-file"],
]);
const KNOWN = [...VARIABLES.keys(), ...CREDENTIALS.keys()];
/** Variables for `dynamo kv` and for this project's tests. They cause no warning. */
const NOT_FOR_NODES = [NODES_VARIABLE, "DYNAMO_FREE_PORTS_SHARE", RING_SEED_VARIABLE];
/** Matches a variable meant for a node, even in lower case or after a byte order mark. */
const PREFIX = /^\W*DYNAMO_/i;
const TYPOS_MAX = 2;

export function reportVariables(
  given: GivenFlags,
  environment: Readonly<Record<string, string>>,
): VariableReport {
  const names = Object.entries(given.has("--child") ? {} : environment)
    .filter(([name, value]) => PREFIX.test(name) && value.trim() !== "")
    .filter(([name, value]) => !isServiceLink(name, value) && !NOT_FOR_NODES.includes(name))
    .map(([name]) => name).toSorted();
  const isTaken = (name: string) =>
    CREDENTIALS.has(name)
      ? !given.has(CREDENTIALS.get(name) as string)
      : given.get(VARIABLES.get(name) as string)?.source.startsWith("DYNAMO_");
  const { taken, overridden, unknown = [] } = Object.groupBy(names, (name) => {
    if (!KNOWN.includes(name)) return "unknown";
    return isTaken(name) ? "taken" : "overridden";
  });
  const lists = Object.entries({ taken, overridden })
    .flatMap(([kind, list]) => list === undefined ? [] : `${kind}: ${list.join(", ")}`);
  return {
    summary: lists.length === 0 ? null : `variables ${lists.join("; ")}`,
    warnings: unknown.map((name) => ({
      code: "unknown-variable",
      text: `the variable ${name} is unknown and has no effect${adviceFor(name)}`,
    })),
  };
}

/**
 * True for a variable that Kubernetes sets in every pod for a service named `dynamo` or `dynamo-…`.
 */
function isServiceLink(name: string, value: string): boolean {
  return /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_ADDR|_PORT|_PROTO)?$/.test(name) ||
    (name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(value));
}

/**
 * Suggests the variable that was probably meant: one that differs by a typo, or by missing words.
 */
function adviceFor(name: string): string {
  const bare = (each: string) => each.replace(PREFIX, "").trim().toUpperCase();
  const hasWordsOf = (whole: string, part: string) =>
    bare(part).split("_").every((word) => bare(whole).split("_").includes(word));
  const typos = (known: string) => distance(bare(name), bare(known));
  const closest = KNOWN.toSorted((a, b) => typos(a) - typos(b));
  const meant =
    closest.find((known) => typos(known) <= Math.min(TYPOS_MAX, bare(known).length / 2)) ??
      closest.find((known) => hasWordsOf(known, name)) ??
      closest.find((known) => hasWordsOf(name, known));
  return meant === undefined ? "; each variable is named after a flag" : `: did you mean ${meant}?`;
}
