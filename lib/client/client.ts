/**
 * The client of the store: `get`, `put`, `delete`, `update` and `keys` over the nodes' REST API.
 *
 * When the store or the network fails, only `keys` throws. Every other operation returns a result
 * with an `outcome`.
 */
import { type AmbientRun, BUILT_IN, routerOf } from "./ambient.ts";
import { Deadline, TIMING, type Timing } from "./deadline.ts";
import { ASK_FIRST, type Asked, Dispatcher } from "./dispatcher.ts";
import { type ClientHost, realHost } from "./host.ts";
import { readToken, type Transport, whyHeaderInvalid } from "./http.ts";
import { type KeyMethod, pathOf } from "./key_path.ts";
import { type KeysOptions, listKeys } from "./listing.ts";
import type {
  ClientOptions,
  DeleteOptions,
  GetOptions,
  PutOptions,
  Resolver,
  WithResolver,
} from "./options.ts";
import {
  badAnswer,
  baseOfChange,
  type ContextToken,
  type DeleteResult,
  failure,
  type GetResult,
  type PutResult,
  type RangeLost,
  readGetAnswer,
  readPutAnswer,
  type Refusal,
  refused,
  type ResolvedGetResult,
  withRangeLostOf,
} from "./results.ts";
import { CALL_OPTIONS, CLIENT_OPTIONS, warnOfUnknown } from "./unknown_options.ts";
import { encoded, type NewValue, readable, type Sibling, type StoredValue } from "./values.ts";

export type {
  ContextToken,
  DeleteResult,
  GetResult,
  PutResult,
  RangeLost,
  RequestError,
  RingSpan,
} from "./results.ts";
export type { KeysError, KeysOptions } from "./listing.ts";
export type {
  ClientOptions,
  CommonOptions,
  DeleteOptions,
  GetOptions,
  PutOptions,
  Resolver,
  WithResolver,
} from "./options.ts";
export type { NewValue, Sibling, StoredValue, Value } from "./values.ts";

/** The result type of a get that has the resolver `Resolve`, where `null` means no resolver. */
type GetResultWith<Resolve> = Resolve extends null ? GetResult<StoredValue> : ResolvedGetResult;

const TIMEOUT_MS = 5_000;
const RING_MAX_AGE_MS = 10_000;
const REPLACE_WITH_CONTEXT = "a put takes either replace or a context: it has both";
/** The key under which this package passes options that users cannot set. */
const INTERNAL = Symbol("internal");
type AllOptions = ClientOptions & {
  [INTERNAL]?: { host?: ClientHost; retries?: boolean };
  [BUILT_IN]?: Transport;
};

/** Creates a client that uses the clock and network of `host`, such as a simulated run's. */
export function clientOn(host: ClientHost, options: ClientOptions): DynamoClient {
  return new DynamoClient({ ...options, [INTERNAL]: { host } } as AllOptions);
}

/**
 * Creates a client that asks no node twice in one call. In measurements, a retry would hide errors.
 */
export function clientWithoutRetries(options: ClientOptions): DynamoClient {
  return new DynamoClient({ ...options, [INTERNAL]: { retries: false } } as AllOptions);
}

/** A client's state for one cluster: its timing, its view of the nodes and remembered contexts. */
interface Session {
  readonly timing: Timing;
  readonly dispatcher: Dispatcher;
  readonly contexts: Map<string, ContextToken>;
}

/** The type for a parameter or field that accepts only a client that has a resolver. */
export interface ResolvingClient extends DynamoClient<"resolve"> {
  readonly "~hasResolver"?: true;
}

/** A client of the store. `Given` is inferred: it is `"resolve"` if the options have a resolver. */
export class DynamoClient<Given extends "resolve" = never> {
  /**
   * Exists only in the types, to keep a client without a resolver from being a `ResolvingClient`.
   */
  // deno-lint-ignore no-explicit-any -- released programs assign any client to an inferred variable
  declare readonly "~hasResolver"?: [Given] extends [never] ? boolean : any;
  private readonly own: Session;
  /** A session for each simulated sandbox. A module's client outlives runs, each a new cluster. */
  private readonly sessions = new WeakMap<AmbientRun, Session>();
  private readonly token: string | null;

  /** Creates a client with a resolver. Its gets merge siblings into one value. */
  constructor(options: ClientOptions & Record<Given, object>);
  /**
   * Creates a client. Throws {@link RangeError} if `nodes` is empty, or `token` or `ca` is
   * unusable.
   */
  constructor(options: ClientOptions);
  constructor(private readonly options: ClientOptions) {
    if (options.nodes.length === 0) {
      throw new RangeError("nodes must have at least one URL: it is empty");
    }
    if (options.ca !== undefined) {
      throw new RangeError(
        "ca works only with dynamo-simulator/client in Deno and Node.js. A browser decides itself " +
          "which certificates it trusts: add the certificate there, and leave ca out",
      );
    }
    this.token = options.token === undefined ? null : readToken(options.token);
    this.own = sessionOf(options, (options as AllOptions)[INTERNAL]?.host);
    Object.defineProperty(this, TIMING, { get: () => this.session.timing, enumerable: true });
    // Inside a simulated run, the client's first call warns of unknown options instead.
    if (!routerOf()?.current()) warnOfUnknown(this.own.timing.host, options, CLIENT_OPTIONS);
  }

  private get session(): Session {
    const { options, sessions } = this;
    const run = routerOf()?.current();
    const host = (options as AllOptions)[INTERNAL]?.host;
    if (run === undefined || (host && run.processName === undefined)) return this.own;
    let session = sessions.get(run);
    if (session === undefined) {
      const isRouted = !options.fetch;
      session = sessionOf(options, isRouted ? run.newClientHost(host) : undefined);
      sessions.set(run, session);
      warnOfUnknown(session.timing.host, options, CLIENT_OPTIONS);
    }
    return session;
  }

  /**
   * Reads a key. Fails with the code `range-lost` if it finds no value, and the key's range is lost
   * or in doubt.
   */
  get<Own extends Resolver<StoredValue>>(
    key: string,
    options: GetOptions & WithResolver<Own>,
  ): Promise<GetResultWith<Own>>;
  get<Own extends Resolver<StoredValue>>(
    key: string,
    options?: GetOptions<Own>,
  ): Promise<GetResultWith<[Given] extends [never] ? null : Own>>;
  get<Own extends Resolver<StoredValue>>(
    key: string,
    options?: GetOptions<Own | null>,
  ): Promise<GetResult<StoredValue>>;
  // All overloads have the same type parameter, so that one plain function can override or mock
  // them.
  async get(key: string, options: GetOptions = {}): Promise<GetResult<StoredValue>> {
    return await this.read(key, options, this.begin(options));
  }

  /**
   * Writes a key. Rejects with a `TypeError` if the value cannot be stored without loss. With
   * `replace`, nothing is written if the read fails, and `range-lost` is treated as in `update`.
   */
  async put(
    key: string,
    value: NewValue,
    options: PutOptions = {},
  ): Promise<PutResult & RangeLost> {
    const deadline = this.begin(options);
    const given = await encoded(value, "a value");
    const body = { value: given.value, contentType: options.contentType ?? given.contentType };
    if (options.replace !== true) return await this.write("PUT", key, body, options, deadline);
    if ((options.context ?? null) !== null) {
      const { refusal, tried } = await neverSent(REPLACE_WITH_CONTEXT, deadline);
      return failure(refusal, tried);
    }
    const read = baseOfChange(await this.read(key, { ...options, resolve: null }, deadline));
    if (read.outcome !== "ok") return read;
    const atSameNode = { ...options, [ASK_FIRST]: read.node };
    return await this.putOver(read, key, body, atSameNode, deadline);
  }

  /**
   * Deletes a key. Without a context, the node first reads the key from R owners, unless `pr` is
   * given, and deletes the versions that it finds. That read can miss a value that stand-ins hold,
   * which then reappears. In a range that is lost or in doubt, a delete without a context fails with
   * the code `range-lost`.
   */
  async delete(key: string, options: DeleteOptions = {}): Promise<DeleteResult> {
    return await this.write("DELETE", key, null, options, this.begin(options));
  }

  /**
   * Reads a key, calls `change`, and writes its result in place of the versions that were read.
   *
   * `change` gets the value after siblings are resolved, or null if the key has no value. If
   * `change` returns null, nothing is written. The update fails if there are siblings and no
   * resolver. Nothing is locked: two concurrent updates are both kept, as siblings. If the read
   * fails with `range-lost`, `change` gets null and the result has `rangeLost`.
   */
  async update(
    key: string,
    change: (current: StoredValue | null) => NewValue | null | Promise<NewValue | null>,
    options: PutOptions & GetOptions = {},
  ): Promise<(PutResult | { readonly outcome: "ok"; readonly unchanged: true }) & RangeLost> {
    const deadline = this.begin(options);
    const read = baseOfChange(await this.read(key, options, deadline));
    if (read.outcome !== "ok") return read;
    if (read.found === "siblings") {
      const message =
        `Cannot update '${key}': it has ${read.siblings.length} siblings and there is no resolver`;
      return failure(refused("invalid", message, true), [read.node]);
    }
    const changed = await deadline.wait("the change", change(read.found ? read : null));
    if ("error" in changed) return failure(changed, [read.node]);
    if (changed.value === null) {
      return withRangeLostOf(read, { outcome: "ok", unchanged: true } as const);
    }
    const body = await encoded(changed.value, "the result of a change", options.contentType);
    return await this.putOver(read, key, body, options, deadline);
  }

  /**
   * Lists each key once, in ring order. This reads every record in the cluster, even with a prefix.
   * Throws a `KeysError` if it cannot continue, so a loop that ends normally has seen all keys.
   */
  keys(options: KeysOptions = {}): AsyncIterableIterator<string> {
    return listKeys(options, (path) => {
      const { dispatcher, timing } = this.session;
      const request = {
        method: "GET",
        key: null,
        path,
        secret: this.token,
        mayRepeat: true,
      } as const;
      return dispatcher.ask(request, new Deadline(timing, options));
    });
  }

  private begin(options: GetOptions & PutOptions): Deadline {
    const { timing } = this.session;
    warnOfUnknown(timing.host, options, CALL_OPTIONS);
    return new Deadline(timing, options);
  }

  private async read(
    key: string,
    options: GetOptions,
    deadline: Deadline,
  ): Promise<GetResult<StoredValue>> {
    const asked = await this.ask("GET", key, options, deadline);
    if ("refusal" in asked) return failure(asked.refusal, asked.tried);
    const { reply, node, tried } = asked;
    let read: ReturnType<typeof readGetAnswer>;
    try {
      read = readGetAnswer(reply);
    } catch (error) {
      return failure(badAnswer(error), tried);
    }
    const { siblings, context } = read;
    this.remember(key, context);
    // Set and counter writers need the cluster's mode. It is hidden from equality checks.
    const mode = { value: reply.headers.get("x-dynamo-mode") };
    const result = <const T>(fields: T): T => Object.defineProperty(fields, "mode", mode);
    const [only] = siblings;
    if (only === undefined) return result({ outcome: "ok", found: false, context, node });
    if (context === null) return failure(badAnswer("a value without context"), tried);
    let merged: Sibling = only;
    if (siblings.length > 1) {
      const { resolve = this.options.resolve ?? null } = options;
      if (resolve === null) {
        return result({ outcome: "ok", found: "siblings", siblings, context, node });
      }
      const resolved = await deadline.wait("the resolver", resolve(siblings));
      if ("error" in resolved) return failure(resolved, tried);
      merged = await encoded(resolved.value, "the result of a resolver");
    }
    const { value, contentType } = merged;
    return readable(
      result({ outcome: "ok", found: true, value, contentType, context, siblings, node }),
    );
  }

  /** Writes a value in place of the versions that `read` has found. */
  private async putOver(
    read: RangeLost & { readonly context: ContextToken | null },
    key: string,
    body: Sibling,
    options: PutOptions,
    deadline: Deadline,
  ): Promise<PutResult & RangeLost> {
    const { context } = read;
    const written = await this.write("PUT", key, body, { ...options, context }, deadline);
    return withRangeLostOf(read, written);
  }

  private async write(
    method: "PUT" | "DELETE",
    key: string,
    body: Sibling | null,
    options: PutOptions,
    deadline: Deadline,
  ): Promise<PutResult> {
    const headers: Record<string, string> = {};
    const { contexts } = this.session;
    const context = options.context === undefined ? contexts.get(key) : options.context;
    if (context !== undefined && context !== null) headers["x-dynamo-context"] = context;
    if (body !== null) headers["content-type"] = body.contentType;
    const asked = await this.ask(method, key, options, deadline, headers, body?.value);
    const { tried } = asked;
    if ("refusal" in asked) {
      const { error, definite } = asked.refusal;
      // Forget a remembered context that was refused: a recreated cluster would always refuse it.
      const isRefused = error.status === 400 && error.message.includes("context");
      if (isRefused && contexts.get(key) === context) contexts.delete(key);
      return { outcome: definite ? "failed" : "indeterminate", error: { ...error, tried } };
    }
    try {
      const written = readPutAnswer(asked.reply);
      this.remember(key, written.context);
      return { outcome: "ok", ...written, node: asked.node };
    } catch (error) {
      return { outcome: "indeterminate", error: { ...badAnswer(error).error, tried } };
    }
  }

  private async ask(
    method: KeyMethod,
    key: string,
    options: GetOptions & PutOptions & { readonly [ASK_FIRST]?: string },
    deadline: Deadline,
    headers: Record<string, string> = {},
    body?: Uint8Array,
  ): Promise<Asked> {
    const path = pathOf(method, key, options);
    if (path.wrong !== undefined) return await neverSent(path.wrong, deadline);
    const wrong = whyHeaderInvalid(headers);
    if (wrong !== null) return await neverSent(wrong, deadline);
    const mayRepeat = method === "GET" || options.isIdempotent === true;
    const request = {
      method,
      key,
      path: path.path,
      headers,
      body,
      secret: this.token,
      mayRepeat,
      first: options[ASK_FIRST],
    };
    return await this.session.dispatcher.ask(request, deadline);
  }

  /**
   * Remembers a key's latest context. Null means that the store has none, and drops the old one.
   */
  private remember(key: string, context: ContextToken | null): void {
    const { contexts } = this.session;
    const max = this.options.rememberContexts ?? 0;
    // Delete and insert again, so that the map stays ordered by last use.
    contexts.delete(key);
    if (max === 0 || context === null) return;
    contexts.set(key, context);
    if (contexts.size > max) {
      const oldest = contexts.keys().next().value;
      if (oldest !== undefined) contexts.delete(oldest);
    }
  }
}

function sessionOf(
  options: AllOptions,
  host: ClientHost = realHost(options.fetch, options[BUILT_IN]),
): Session {
  const timing = { host, timeoutMs: options.timeoutMs ?? TIMEOUT_MS };
  const hasRing = options.routing === "partition-aware";
  const dispatcher = new Dispatcher({
    ...timing,
    nodes: options.nodes.map(withoutSlash),
    random: options.random ?? { float: Math.random },
    coordinator: options.coordinator ?? "first",
    ringMaxAgeMs: hasRing ? options.ringMaxAgeMs ?? RING_MAX_AGE_MS : null,
    retries: options[INTERNAL]?.retries ?? true,
    multiplex: options.multiplex ?? false,
  });
  return { timing, dispatcher, contexts: new Map() };
}

async function neverSent(
  wrong: string,
  deadline: Deadline,
): Promise<Asked & { readonly refusal: Refusal }> {
  // Yield to the event loop, so that a caller's retry loop cannot block the rest of the program.
  await deadline.pause(0);
  return { tried: [], refusal: refused("invalid", wrong, true) };
}

function withoutSlash(url: string): string {
  return url.replace(/\/+$/, "");
}
