/**
 * The workload of a scenario: a random mix of operations, or a script that lists each one. Shrunk
 * scenarios, the time machine and the runs of a user's program use scripts.
 */
import type { RequestOptions } from "../../dynamo/types/client_messages.ts";
import { type ClusterConfig, KEY_BYTES_MAX } from "../../dynamo/types/config.ts";
import { type ListRequest, PAGE_KEYS_DEFAULT, PAGE_KEYS_MAX } from "../../dynamo/types/listing.ts";
import { ZERO } from "../../dynamo/ring/span.ts";
import { parseDistribution } from "../../random/latency.ts";
import { parseCurve } from "../../random/load_curve.ts";
import { charactersOf } from "../../text/bytes.ts";
import { DURATION_MS_MAX } from "../../faults/faults.ts";
import { type Fields, ID, ZONE_RULE } from "../../config/fields.ts";
import { type KeyPlan, readKeys } from "./key_plan.ts";
import { operationsIn, readTraceField, type Trace } from "./trace.ts";

export type Act =
  | "get"
  /** A put without a context, which is concurrent with every existing version. */
  | "put"
  /** A put with the client's last context of the key, however old that is. */
  | "put-with-context"
  /** A get, followed by a put with the context that the get returned. */
  | "update"
  /** A delete with the client's last context of the key. */
  | "delete"
  /** A delete without a context: the coordinator reads first, and deletes what it finds. */
  | "delete-blind";

export const ACTS: readonly Act[] = [
  "get",
  "put",
  "put-with-context",
  "update",
  "delete",
  "delete-blind",
];

/** The kind of request with which each act begins. */
export const FIRST_REQUEST = {
  "get": "get",
  "put": "put",
  "put-with-context": "put",
  "update": "get",
  "delete": "delete",
  "delete-blind": "delete",
} as const satisfies Record<Act, string>;

/** The rule by which a client chooses the node for each request. */
type Routing =
  /** The client picks a random node for each request. */
  | "any"
  /** The client always uses the same node. */
  | "sticky"
  /** The client picks a random owner of the key, as a partition-aware client does. */
  | "primaries"
  /**
   * The client picks a random member that no fault has stopped, as behind a load balancer with
   * health checks.
   */
  | "balancer"
  /** The client picks a random node in the zone that is nearest to the clients. */
  | "nearest";
export const ROUTINGS: readonly Routing[] = ["any", "sticky", "primaries", "balancer", "nearest"];

interface ClientSettings {
  /** The number of clients. In a closed loop, each one has one operation in progress at a time. */
  readonly clients: number;
  readonly valueBytes: number;
  /** The time that a client keeps waiting after its request's timeout, before it gives up. */
  readonly graceMs: number;
  /** The zone that the clients are in, for the latencies in `network.zones`. */
  readonly zone?: string;
  /**
   * True if all clients share their contexts, so that each sends the latest context that any client
   * has received for the key.
   */
  readonly sharedContexts?: boolean;
}

export interface MixedWorkload extends ClientSettings, KeyPlan {
  readonly kind: "mix";
  /** The total number of operations of all clients, without those of the preload and the warm-up. */
  readonly operations: number;
  /**
   * A recorded trace that supplies the operations and their keys. Unless `rate` is set, it supplies
   * their times too.
   */
  readonly trace?: Trace;
  /** True if each key is written once before the load begins. */
  readonly preload?: true;
  /** The time at which the load begins, unless the preload takes longer. */
  readonly startMs?: number;
  /** The length of the warm-up: the first part of the load, which is not measured. */
  readonly warmUpMs?: number;
  /** The time after the warm-up at which the load ends, unless `operations` ends it sooner. */
  readonly forMs?: number;
  /**
   * The operations a second of all clients together; with a `curve`, at its peak. They start at
   * random times, however slow the answers are.
   */
  readonly rate?: number;
  /** The latency spec for a client's pause between two operations, in ms. */
  readonly think: string;
  /**
   * True if the pause `think` is counted from the start of an operation, so that slow answers do
   * not lower the load.
   */
  readonly openLoop?: true;
  /**
   * A curve by which the load varies over time. `think` or `rate` applies at the curve's peak, and
   * pauses are longer where the curve is lower.
   */
  readonly curve?: string;
  /** The duration of the load curve. After that time the curve repeats. */
  readonly curveMs?: number;
  /** The relative weight with which each kind of act is drawn. */
  readonly acts: Readonly<Record<Act, number>>;
  readonly routing: Routing;
  /**
   * True if a failed request is sent to another node, in the cases in which the client library
   * would do that.
   */
  readonly failover?: true;
  /**
   * The share of the acknowledged puts that are followed at once by a separate get of the same key.
   */
  readonly readBack?: number;
  /** The sets of request options. Each operation uses one of them, picked at random. */
  readonly options: readonly RequestOptions[];
}

export interface ScriptedOperation {
  /**
   * The time at which the operation begins, in virtual µs. That precision lets a script repeat
   * another run exactly.
   */
  readonly atUs: number;
  readonly client: number;
  /**
   * What the operation does. `list` asks for one page of the keys that begin with `key`, which may
   * be empty.
   */
  readonly act: Act | "list";
  readonly key: string;
  /** For a `list`, where its page starts and how many keys it may have. Absent for other acts. */
  readonly page?: Pick<ListRequest, "start" | "limit">;
  readonly node: string;
  readonly options: RequestOptions;
  /**
   * The cart item that a write adds, such as "milk". It is for display only, and does not affect
   * the run.
   */
  readonly item?: string;
  /** The cart item that an update removes. It is for display only, and does not affect the run. */
  readonly removes?: string;
  /**
   * The rule by which the client of a get combines siblings. It is for display only, and does not
   * affect the run.
   */
  readonly merge?: CartRule;
  /** True if an update sends its put even when its get fails, with the client's last context. */
  readonly putsAnyway?: true;
  /**
   * The value that a write stores after its id (`put_values.ts`), as text; `valueBase64` gives it
   * as bytes instead. With neither, the write stores `valueBytes` generated bytes.
   */
  readonly value?: string;
  readonly valueBase64?: string;
  /**
   * The time after which the client gives up. It is set only on operations that were recorded from
   * a user's program.
   */
  readonly waitMs?: number;
  /**
   * Names an earlier operation on this key by its `atUs`. That operation's context is sent, in
   * place of the client's last context.
   */
  readonly contextOf?: number;
}

/**
 * Returns the value that the script gives the operation, with one character for each byte;
 * undefined if it gives none.
 */
export function bytesOf(
  { value, valueBase64 }: Pick<ScriptedOperation, "value" | "valueBase64">,
): string | undefined {
  if (valueBase64 !== undefined) return atob(valueBase64);
  return value === undefined ? undefined : charactersOf(new TextEncoder().encode(value));
}

/**
 * The rules for merging sibling carts: keep the cart that was written last, keep every item, or
 * merge as an observed-remove set.
 */
const CART_RULES = ["latest", "union", "set"] as const;
export type CartRule = typeof CART_RULES[number];

interface ScriptedWorkload extends ClientSettings {
  readonly kind: "script";
  readonly operations: readonly ScriptedOperation[];
}

export type WorkloadPlan = MixedWorkload | ScriptedWorkload;

export const CLIENTS_MAX = 10_000;
export const OPERATIONS_MAX = 10_000_000;
export const FOR_MS_MAX: number = DURATION_MS_MAX;
export const VALUE_BYTES_MIN = 8;
const OPTIONS_MAX = 64;
/**
 * The highest rate, in operations a second. It is one for each µs, the resolution of virtual time.
 */
const RATE_MAX = 1_000_000;

export const ACTS_WITH_VALUE: readonly ScriptedOperation["act"][] = [
  "put",
  "put-with-context",
  "update",
];
export const ITEM = /^(?=.*\S)\P{Cc}{1,40}$/u;
const KEY = new RegExp(`^.{1,${KEY_BYTES_MAX}}$`, "s");
const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;
export const ITEM_DESCRIPTION = "a text of 1 to 40 characters in one line, such as 'milk'";

const DEFAULT_ACTS: Readonly<Record<Act, number>> = {
  "get": 50,
  "put": 5,
  "put-with-context": 10,
  "update": 30,
  "delete": 4,
  "delete-blind": 1,
};

/** Parses a workload. Throws `ScenarioError` with the field, the value and what is allowed. */
export function readWorkload(
  fields: Fields,
  nodes: readonly string[],
  config: ClusterConfig,
): WorkloadPlan {
  const kind = fields.oneOf("kind", ["mix", "script"], "mix");
  const graceMs = fields.number("graceMs", 1, DURATION_MS_MAX, config.timeoutMs + 1_000);
  const clients = fields.integer("clients", 1, CLIENTS_MAX, 16);
  const valueBytes = fields.integer("valueBytes", VALUE_BYTES_MIN, 1_048_576, 16);
  const settings: ClientSettings = {
    clients,
    valueBytes,
    graceMs,
    ...fields.has("zone") && { zone: fields.text("zone", ID, ZONE_RULE) },
    ...fields.has("sharedContexts") && { sharedContexts: fields.boolean("sharedContexts", false) },
  };
  const plan: WorkloadPlan = kind === "script"
    ? {
      kind,
      ...settings,
      operations: fields.objects(
        "operations",
        OPERATIONS_MAX,
        (operation) => readScripted(operation, nodes, config, clients),
      ),
    }
    : { kind, ...settings, ...readMix(fields, config) };
  fields.refuseOthers();
  return plan;
}

function readMix(fields: Fields, config: ClusterConfig) {
  const options = fields.objects("options", OPTIONS_MAX, (each) => readOptions(each, config));
  fields.refuseFile("ycsb");
  if (fields.has("ycsb")) fields.fail("ycsb", "the path of a file");
  const trace = readTraceField(fields);
  const routing = fields.oneOf("routing", ROUTINGS, fields.has("zone") ? "nearest" : "any");
  if (routing === "nearest" && !fields.has("zone")) {
    fields.fail("zone", "given for routing nearest");
  }
  return {
    operations: fields.integer(
      "operations",
      0,
      OPERATIONS_MAX,
      trace ? operationsIn(trace) : 1_000,
    ),
    ...readKeys(fields),
    ...fields.boolean("preload", false) && { preload: true as const },
    ...fields.has("startMs") && { startMs: fields.number("startMs", 0, DURATION_MS_MAX) },
    ...fields.has("warmUpMs") && { warmUpMs: fields.number("warmUpMs", 0, DURATION_MS_MAX) },
    ...fields.has("forMs") && { forMs: fields.number("forMs", 1, FOR_MS_MAX) },
    think: fields.latency("think", "0"),
    ...readOpenLoop(fields),
    ...readCurve(fields),
    acts: readActs(fields),
    routing,
    ...fields.boolean("failover", false) && { failover: true as const },
    ...fields.has("readBack") && { readBack: fields.number("readBack", 0, 1) },
    options: options.length === 0 ? [{}] : options,
    ...trace && { trace },
  };
}

function readOpenLoop(fields: Fields): Pick<MixedWorkload, "openLoop" | "rate"> {
  const pacer = ["rate", "trace"].find((name) => fields.has(name));
  const isOpen = fields.boolean("openLoop", pacer !== undefined);
  if (pacer === undefined) {
    if (isOpen) requireThink(fields, "an open loop waits for nothing else");
    return isOpen ? { openLoop: true } : {};
  }
  if (thinks(fields) || !isOpen) {
    fields.fail(
      isOpen ? "think" : "openLoop",
      `left out, as the ${pacer} says when operations begin`,
    );
  }
  return {
    openLoop: true,
    ...pacer === "rate" && { rate: fields.number("rate", 0.001, RATE_MAX) },
  };
}

function thinks(fields: Fields): boolean {
  return parseDistribution(fields.latency("think", "0")).mean() > 0;
}

function requireThink(fields: Fields, why: string): void {
  if (fields.has("trace")) fields.fail("rate", `given beside the trace, as ${why}`);
  if (!thinks(fields)) fields.fail("think", `above 0, as ${why}`);
}

function readCurve(fields: Fields): Pick<MixedWorkload, "curve" | "curveMs"> {
  if (!fields.has("curve")) {
    return fields.has("curveMs") ? fields.fail("curveMs", "left out, as there is no curve") : {};
  }
  const curve = fields.text("curve", /./, "a text such as 'day' or '0:10,30:80,60:10'");
  try {
    parseCurve(curve);
  } catch (error) {
    if (error instanceof RangeError) fields.fail("curve", `a load curve; ${error.message}`);
    throw error;
  }
  if (!fields.has("rate")) requireThink(fields, "a curve varies the time between operations");
  return { curve, curveMs: fields.number("curveMs", 1, DURATION_MS_MAX) };
}

function readActs(fields: Fields): Record<Act, number> {
  if (!fields.has("acts")) return { ...DEFAULT_ACTS };
  const given = fields.object("acts");
  const weights = Object.fromEntries(
    ACTS.map((act) => [act, given.number(act, 0, 1_000_000, 0)]),
  ) as Record<Act, number>;
  given.refuseOthers();
  if (ACTS.every((act) => weights[act] === 0)) {
    fields.fail("acts", `weights with at least one above 0 (for ${ACTS.join(", ")})`);
  }
  return weights;
}

export function readScripted(
  fields: Fields,
  nodes: readonly string[],
  config: ClusterConfig,
  clients: number,
): ScriptedOperation {
  const operation = {
    atUs: fields.integer("atUs", 0, DURATION_MS_MAX * 1_000),
    client: fields.integer("client", 0, clients - 1),
    ...readSubject(fields),
    node: fields.oneOf("node", nodes),
    options: readOptions(fields.object("options"), config),
    ...(fields.has("item") ? { item: fields.text("item", ITEM, ITEM_DESCRIPTION) } : {}),
    ...(fields.has("removes") ? { removes: fields.text("removes", ITEM, ITEM_DESCRIPTION) } : {}),
    ...(fields.has("merge") ? { merge: fields.oneOf("merge", CART_RULES) } : {}),
    ...fields.boolean("putsAnyway", false) && { putsAnyway: true as const },
    ...readRecorded(fields),
  };
  if (operation.removes !== undefined && operation.act !== "update") {
    fields.fail("removes", "left out, as only an update removes an item");
  }
  if (operation.putsAnyway && operation.act !== "update") {
    fields.fail("putsAnyway", "left out, as only an update has a get before its put");
  }
  if (operation.merge !== undefined && operation.act !== "get") {
    fields.fail("merge", "left out, as only a get has a rule for its siblings");
  }
  for (const name of ["item", "value", "valueBase64"] as const) {
    if (operation[name] !== undefined && !ACTS_WITH_VALUE.includes(operation.act)) {
      fields.fail(name, `left out, as only ${ACTS_WITH_VALUE.join(", ")} write a value`);
    }
  }
  fields.refuseOthers();
  return operation;
}

function readSubject(fields: Fields): Pick<ScriptedOperation, "act" | "key" | "page"> {
  const act = fields.oneOf("act", [...ACTS, "list"] as const);
  const readKey = (): string =>
    fields.text("key", KEY, `a text of 1 to ${KEY_BYTES_MAX} characters`);
  if (act !== "list") return { act, key: readKey() };
  const given = fields.object("page");
  const page = {
    start: given.text("start", /^[0-9a-f]{32}$/, "a position of 32 lower-case hex digits", ZERO),
    limit: given.integer("limit", 1, PAGE_KEYS_MAX, PAGE_KEYS_DEFAULT),
  };
  given.refuseOthers();
  return { act, key: (fields.raw("key") ?? "") === "" ? "" : readKey(), page };
}

function readRecorded(
  fields: Fields,
): Pick<ScriptedOperation, "value" | "valueBase64" | "waitMs" | "contextOf"> {
  const has = (name: string) => fields.has(name);
  const base64 = has("valueBase64") ? fields.text("valueBase64", BASE64, "base64") : undefined;
  if (base64 !== undefined && base64.length % 4 !== 0) fields.fail("valueBase64", "padded base64");
  if (base64 !== undefined && has("value")) fields.fail("value", "left out beside valueBase64");
  return {
    ...has("value") && { value: fields.text("value", /^/, "a text") },
    ...base64 !== undefined && { valueBase64: base64 },
    ...has("waitMs") && { waitMs: fields.number("waitMs", 0, DURATION_MS_MAX) },
    ...has("contextOf") && { contextOf: fields.integer("contextOf", 0, DURATION_MS_MAX * 1_000) },
  };
}

/**
 * Reads the options of a request. The core checks them too, but an error from here can name the
 * field.
 */
function readOptions(fields: Fields, config: ClusterConfig): RequestOptions {
  const options: RequestOptions = {
    ...(fields.has("r") ? { r: fields.integer("r", 1, config.n) } : {}),
    ...(fields.has("w") ? { w: fields.integer("w", 1, config.n) } : {}),
    ...(fields.has("pr") ? { pr: fields.integer("pr", 0, config.n) } : {}),
    ...(fields.has("pw") ? { pw: fields.integer("pw", 0, config.n) } : {}),
    ...(fields.has("sloppy") ? { sloppy: fields.boolean("sloppy", true) } : {}),
    ...(fields.has("timeoutMs") ? { timeoutMs: fields.integer("timeoutMs", 1, 600_000) } : {}),
  };
  fields.refuseOthers();
  return options;
}
