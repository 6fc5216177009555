/**
 * Warns of unknown options, such as `ttl`. They are not refused, as existing programs may pass
 * them.
 */
import { type AmbientRun, routerOf } from "./ambient.ts";
import type { ClientHost } from "./host.ts";
import type { ClientOptions, GetOptions, PutOptions } from "./options.ts";

interface KnownOptions {
  readonly subject: string;
  readonly names: readonly string[];
}

export const CLIENT_OPTIONS: KnownOptions = {
  subject: "A client",
  names: [
    "nodes",
    "token",
    "ca",
    "resolve",
    "timeoutMs",
    "routing",
    "coordinator",
    "ringMaxAgeMs",
    "rememberContexts",
    "multiplex",
    "fetch",
    "random",
  ] satisfies (keyof ClientOptions)[],
};

/** The options of all calls, in one list: programs pass `{ r: 2, w: 2 }` to gets and puts alike. */
export const CALL_OPTIONS: KnownOptions = {
  subject: "A call of a client or writer",
  names: [
    "context",
    "replace",
    "r",
    "pr",
    "w",
    "pw",
    "resolve",
    "contentType",
    "isIdempotent",
    "sloppy",
    "timeoutMs",
    "signal",
  ] satisfies (keyof (GetOptions & PutOptions))[],
};

/**
 * The fields of results and errors. They cause no warning, because a program may pass a whole
 * result as options for the sake of its `context`, as in `put(key, value, read)`.
 */
const RESULT_FIELDS: readonly string[] = [
  "outcome",
  "found",
  "value",
  "siblings",
  "node",
  "coordinator",
  "acks",
  "hints",
  "rangeLost",
  "warning",
  "unchanged",
  "error",
  "message",
  "status",
  "code",
  "needed",
  "got",
  "unreachable",
  "tried",
];

/** The options that only `true` turns on, so that a text such as "false" cannot. */
const SWITCHES: readonly string[] = ["replace", "isIdempotent"] satisfies (keyof PutOptions)[];

/** The warnings already printed outside simulated runs, so that each is printed only once. */
const printed = new Set<string>();
const hostsOfRuns = new WeakMap<AmbientRun, ClientHost>();

/** Warns of each unknown option by name. Its value is never shown, because it may be a secret. */
export function warnOfUnknown(host: ClientHost, options: object, known: KnownOptions): void {
  const { subject, names } = known;
  if (typeof options === "string") {
    return warn(host, `${subject} ignores a string as options. For a context, write { context }`);
  }
  for (const name of Object.keys(options)) {
    const value: unknown = Reflect.get(options, name);
    if (SWITCHES.includes(name) && typeof (value ?? false) !== "boolean") {
      warn(host, `${subject} ignores the option '${name}' unless it is true or false`);
    }
    if (names.includes(name) || value === undefined) continue;
    if (("outcome" in options || "tried" in options) && RESULT_FIELDS.includes(name)) continue;
    warn(host, `${subject} has no option '${name}', and ignores it. It has ${names.join(", ")}`);
  }
}

function warn(host: ClientHost, text: string): void {
  const simulated = host.warn === undefined ? hostOfRun() : host;
  if (simulated?.warn !== undefined) return simulated.warn(text, text);
  if (printed.has(text)) return;
  printed.add(text);
  console.warn(`dynamo-simulator: ${text}`);
}

/**
 * Returns a host of the current simulated run, if any, to report warnings to. A client with its own
 * `fetch` needs this, because its own host is real even inside a run.
 */
function hostOfRun(): ClientHost | undefined {
  const run = routerOf()?.current();
  if (run === undefined) return undefined;
  if (!hostsOfRuns.has(run)) hostsOfRuns.set(run, run.newClientHost());
  return hostsOfRuns.get(run);
}
