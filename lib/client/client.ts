/**
 * A client of the store: get, put, delete, update and keys over the nodes' REST API.
 *
 * Only `keys` throws because of the store or the network. Every other operation returns its outcome.
 */
import { type AmbientRun, BUILT_IN, routerOf } from "./ambient.ts";
import { Deadline, TIMING, type Timing } from "./deadline.ts";
import { type Asked, Dispatcher } from "./dispatcher.ts";
import { type ClientHost, realHost } from "./host.ts";
import { readToken, type Transport, wrongHeader } from "./http.ts";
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
  markedLike,
  type PutResult,
  type RangeLost,
  readGetAnswer,
  readPutAnswer,
  refused,
  type ResolvedGetResult,
} from "./results.ts";
import { OF_CALL, OF_CLIENT, warnOfUnknown } from "./unknown_options.ts";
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

/** The result of a get with this resolver, or with `null` for none. */
type GetResultWith<Resolve> = Resolve extends null ? GetResult<StoredValue> : ResolvedGetResult;

const TIMEOUT_MS = 5_000;
const RING_MAX_AGE_MS = 10_000;
/** The key of options that only this package sets. */
const INTERNAL = Symbol("internal");
type AllOptions = ClientOptions & {
  [INTERNAL]?: { host?: ClientHost; retries?: boolean };
  [BUILT_IN]?: Transport;
};

/** A client with the time and the network of `host`. */
export function clientOn(host: ClientHost, options: ClientOptions): DynamoClient {
  return new DynamoClient({ ...options, [INTERNAL]: { host } } as AllOptions);
}

/** A client that asks no node twice in one call, for measurements: a retry would hide an error. */
export function clientWithoutRetries(options: ClientOptions): DynamoClient {
  return new DynamoClient({ ...options, [INTERNAL]: { retries: false } } as AllOptions);
}

/** What a client knows of one cluster. */
interface Session {
  readonly timing: Timing;
  readonly dispatcher: Dispatcher;
  readonly contexts: Map<string, ContextToken>;
}

/** For a parameter or a field that takes only a client with a resolver. */
export interface ResolvingClient extends DynamoClient<"resolve"> {
  readonly "~hasResolver"?: true;
}

/** `Given` is inferred: it is `"resolve"` if the options certainly have a resolver. */
export class DynamoClient<Given extends "resolve" = never> {
  /** Absent at run time. It keeps a client without a resolver from passing as a `ResolvingClient`. */
  // deno-lint-ignore no-explicit-any -- released programs assign any client to an inferred variable
  declare readonly "~hasResolver"?: [Given] extends [never] ? boolean : any;
  private readonly own: Session;
  /** A client in a module outlives simulated runs, and each of them is another cluster. */
  private readonly sessions = new WeakMap<AmbientRun, Session>();
  private readonly token: string | null;

  /** A client with a resolver, whose gets merge siblings. */
  constructor(options: ClientOptions & Record<Given, object>);
  /** Throws {@link RangeError} if no node is given, or if `token` or `ca` cannot be used. */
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
    // In a run, the client's first call gives this warning.
    if (!routerOf()?.current()) warnOfUnknown(this.own.timing.host, options, OF_CLIENT);
  }

  private get session(): Session {
    const { options, sessions } = this;
    const run = routerOf()?.current();
    const host = (options as AllOptions)[INTERNAL]?.host;
    if (run === undefined || (host && run.processName === undefined)) return this.own;
    let session = sessions.get(run);
    if (session === undefined) {
      const isRouted = !options.fetch;
      sessions.set(
        run,
        session = sessionOf(options, isRouted ? run.newClientHost(host) : undefined),
      );
      warnOfUnknown(session.timing.host, options, OF_CLIENT);
    }
    return session;
  }

  /** Reads a key. If it finds no value in a lost range, it fails with the code `range-lost`. */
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
  // All overloads have the same type parameter, so that one plain function can override or mock them.
  async get(key: string, options: GetOptions = {}): Promise<GetResult<StoredValue>> {
    return await this.read(key, options, this.begin(options));
  }

  /** Writes a key. Rejects with a `TypeError` if the value is of no kind that can be stored whole. */
  async put(key: string, value: NewValue, options: PutOptions = {}): Promise<PutResult> {
    const deadline = this.begin(options);
    const body = await encoded(value, "a value");
    const contentType = options.contentType ?? body.contentType;
    return await this.write("PUT", key, { value: body.value, contentType }, options, deadline);
  }

  /**
   * Deletes a key. Without a context, the node deletes the versions that it reads with R. With sloppy
   * quorums, a partition can hide a value from that read, and the value is back once it heals. In a
   * range that is lost or in doubt, such a delete fails with the code `range-lost`.
   */
  async delete(key: string, options: DeleteOptions = {}): Promise<DeleteResult> {
    return await this.write("DELETE", key, null, options, this.begin(options));
  }

  /**
   * Reads a key, changes the value and replaces what was read. `change` gets the value, after resolving
   * siblings, or null if there is none. If `change` returns null, nothing is written. Fails for siblings
   * without a resolver. Nothing is locked: concurrent updates are both kept as siblings.
   * In a lost range, `change` gets null if no value is found, and the result has `rangeLost`.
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
      return markedLike(read, { outcome: "ok", unchanged: true } as const);
    }
    const body = await encoded(changed.value, "the result of a change", options.contentType);
    const { context } = read;
    return markedLike(read, await this.write("PUT", key, body, { ...options, context }, deadline));
  }

  /**
   * The keys, each once, in the ring's order. Every record of the cluster is read, whatever the prefix.
   * Throws a `KeysError` where it cannot go on, so a loop that ends has had all keys.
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
    warnOfUnknown(timing.host, options, OF_CALL);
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
    // For writers of sets and counters. It is not enumerable, so it changes no comparison.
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
      // A cluster that was created anew would refuse this context for ever.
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
    options: GetOptions & PutOptions,
    deadline: Deadline,
    headers: Record<string, string> = {},
    body?: Uint8Array,
  ): Promise<Asked> {
    const path = pathOf(method, key, options);
    if (path.wrong !== undefined) return await neverSent(path.wrong, deadline);
    const wrong = wrongHeader(headers);
    if (wrong !== null) return await neverSent(wrong, deadline);
    const mayRepeat = method === "GET" || options.isIdempotent === true;
    const request = { method, key, path: path.path, headers, body, secret: this.token, mayRepeat };
    return await this.session.dispatcher.ask(request, deadline);
  }

  /** Null: the store knows nothing of the key, so an earlier context is forgotten. */
  private remember(key: string, context: ContextToken | null): void {
    const { contexts } = this.session;
    const most = this.options.rememberContexts ?? 0;
    // Inserted again, so that the map is ordered by last use.
    contexts.delete(key);
    if (most === 0 || context === null) return;
    contexts.set(key, context);
    if (contexts.size > most) {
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

async function neverSent(wrong: string, deadline: Deadline): Promise<Asked> {
  // A loop that tries until it succeeds must not block the rest of the program.
  await deadline.pause(0);
  return { tried: [], refusal: refused("invalid", wrong, true) };
}

function withoutSlash(url: string): string {
  return url.replace(/\/+$/, "");
}
