/**
 * The state of the key panel: the key, the result of the last request, and the context that it
 * returned. With that context, a put replaces what was read instead of adding a sibling (SOSP 2007,
 * section 4.4).
 */
import { batch, signal } from "@preact/signals";
import type { ReplicaTrace } from "../../../lib/dynamo/types/client_messages.ts";
import type { ClusterConfig } from "../../../lib/dynamo/types/config.ts";
import type {
  Problem,
  ProtocolEvent,
  ReadEnvelope,
  SeenVersions,
  WriteEnvelope,
} from "../../../contract/api.ts";
import type { ApiResult } from "../../../contract/ask_api.ts";
import type { ClusterApi, ReadOptions } from "../cluster_api.ts";
import { KeyHistory, seenWith } from "./key_history.ts";
import { KeyListModel } from "./key_list_model.ts";
import { type SiblingCard, siblingCards } from "./siblings.ts";
import {
  type RequestTiming,
  timingOf,
  timingOfReply,
} from "../../../components/plots/request_timing.ts";

/** The result of a get, put or delete by this page. */
export type KeyRequestResult =
  | { readonly kind: "read"; readonly read: ReadResult }
  | { readonly kind: "written"; readonly method: "put" | "delete"; readonly written: WriteEnvelope }
  | { readonly kind: "problem"; readonly problem: Problem };

export interface ReadResult {
  readonly key: string;
  readonly siblings: readonly SiblingCard[];
  /** The context to send with the next write. Null if no replica that answered knows the key. */
  readonly context: string | null;
  readonly coordinator: string | null;
  readonly replicas: readonly ReplicaTrace[];
  /** The versions that `context` covers, or null if there is no context. */
  readonly seen: SeenVersions | null;
}

/** The context that the last request returned, with its key and the versions that it covers. */
interface HeldContext {
  readonly key: string;
  readonly context: string;
  readonly seen: SeenVersions | null;
}

type Method = "get" | "put" | "delete";

/**
 * The key panel's initial state, which the server renders from the URL so that the page works
 * without scripts.
 */
export interface KeysStart {
  readonly key: string;
  readonly outcome: KeyRequestResult | null;
  /** The R or W with which the request of `outcome` was sent, as the form had it. */
  readonly r?: string;
  readonly w?: string;
}

type Quorums = Pick<ClusterConfig, "r" | "w">;

export class KeysModel {
  readonly key = signal("");
  readonly value = signal("");
  /** The R and W that the user has chosen, as text. Empty means the cluster's default. */
  readonly r = signal("");
  readonly w = signal("");
  /** The id of the node to send requests to. Empty means any running node. */
  readonly node = signal("");
  readonly held = signal<HeldContext | null>(null);
  readonly history = new KeyHistory();
  readonly list: KeyListModel = new KeyListModel((page) =>
    this.#api.list(page, this.#readOptions())
  );
  readonly busy = signal<Method | null>(null);
  readonly outcome = signal<KeyRequestResult | null>(null);
  readonly timing = signal<RequestTiming | null>(null);
  /**
   * The id in `history` of the version that the last request wrote. Null if it wrote none, or the
   * id is unknown.
   */
  readonly written = signal<number | null>(null);
  /** True if copies of keys may have moved or been lost since the last request. */
  readonly isOutdated = signal(false);
  readonly #api: ClusterApi;
  readonly #defaults: Quorums;
  #awaited: { readonly method: Method; readonly key: string } | null = null;

  constructor(api: ClusterApi, start: KeysStart, defaults: Quorums) {
    this.#api = api;
    this.#defaults = defaults;
    this.key.value = start.key;
    this.r.value = start.r ?? "";
    this.w.value = start.w ?? "";
    if (start.outcome !== null) this.#applyResult(start.outcome, this.#quorums());
  }

  /** Returns the R and W that a request would have if it were sent at this moment. */
  #quorums(): Quorums {
    return {
      r: optionalNumber(this.r.value) ?? this.#defaults.r,
      w: optionalNumber(this.w.value) ?? this.#defaults.w,
    };
  }

  #applyResult(outcome: KeyRequestResult, { r, w }: Quorums): void {
    this.outcome.value = outcome;
    if (outcome.kind === "problem") {
      // The timing on show belongs to an earlier request, unless the event stream has already
      // reported this one.
      if (this.#awaited !== null) this.timing.value = null;
      return;
    }
    const result = outcome.kind === "read" ? outcome.read : outcome.written;
    const { key, context, seen, coordinator, replicas } = result;
    this.held.value = context === null ? null : { key, context, seen: seen ?? null };
    if (outcome.kind === "read") this.#noteRead(outcome.read);
    const method = outcome.kind === "read" ? "get" : outcome.method;
    // The reply's partial timing must not overwrite the complete one, if the event stream has sent
    // that already.
    const known = this.timing.value !== null && this.#awaited === null;
    if (coordinator !== null && replicas !== undefined && replicas.length > 0 && !known) {
      const needed = method === "get" ? r : w;
      this.timing.value = timingOfReply({ method, key, coordinator, needed, replicas });
    }
  }

  /** Clears all results, because the cluster that they came from is gone. */
  forget(): void {
    this.outcome.value = null;
    this.timing.value = null;
    this.held.value = null;
    this.#awaited = null;
    this.history.forget();
    this.list.forget();
  }

  #noteRead({ key, siblings, seen }: ReadResult): void {
    if (siblings.length > 0) this.history.noteRead(key, siblings);
    else if (seen !== null) this.history.noteAbsent(key, seen);
  }

  /** Returns the context that a put of the current key would send, or null if there is none. */
  heldForPut(): HeldContext | null {
    const held = this.held.value;
    return held?.key === this.key.value ? held : null;
  }

  async get(): Promise<void> {
    const key = this.key.value;
    if (!this.#begin("get", key)) return;
    const quorums = this.#quorums();
    const answer = await this.#api.get(key, this.#readOptions());
    batch(() => {
      this.busy.value = null;
      this.#applyResult(getResult(key, answer), quorums);
    });
  }

  #readOptions(): ReadOptions {
    return { node: this.node.value || undefined, r: optionalNumber(this.r.value) };
  }

  put(): Promise<void> {
    return this.#write("put", this.value.value, this.heldForPut());
  }

  /**
   * Puts without a context, like a second client that has not read the key. Then reads the
   * resulting siblings.
   */
  async putSibling(): Promise<void> {
    await this.#write("put", this.value.value, null);
    if (this.outcome.value?.kind === "written") await this.get();
  }

  /**
   * Deletes the versions that were last read. Without a context, the coordinator reads first, then
   * deletes.
   */
  remove(): Promise<void> {
    return this.#write("delete", "", this.heldForPut());
  }

  /** Replaces all siblings of the last read with one value, and reads the key again. */
  async reconcile(value: string): Promise<void> {
    const outcome = this.outcome.value;
    if (outcome?.kind !== "read" || outcome.read.context === null) return;
    this.key.value = outcome.read.key;
    const { key, context, seen } = outcome.read;
    await this.#write("put", value, { key, context, seen });
    if (this.outcome.value?.kind === "written") await this.get();
  }

  async #write(
    method: "put" | "delete",
    value: string,
    held: HeldContext | null,
  ): Promise<void> {
    const key = this.key.value;
    if (!this.#begin(method, key)) return;
    const quorums = this.#quorums();
    const options = {
      node: this.node.value || undefined,
      w: optionalNumber(this.w.value),
      context: held?.context,
    };
    const answer = method === "put"
      ? await this.#api.put(key, value, options)
      : await this.#api.remove(key, options);
    batch(() => {
      this.busy.value = null;
      this.list.noteWrite(key);
      if (answer.ok) this.#noteWritten(method, value, held, answer.value);
      this.#applyResult(writeResult(method, answer), quorums);
    });
  }

  #noteWritten(
    method: "put" | "delete",
    value: string,
    held: HeldContext | null,
    { key, seen }: WriteEnvelope,
  ): void {
    if (seen === undefined) return;
    // A delete without a context covers whatever its coordinator read first, which this page does
    // not know.
    this.written.value = method === "delete" && held === null
      ? this.history.noteAbsent(key, seen)
      : this.history.noteWritten(key, method === "put" ? value : null, held?.seen ?? null, seen);
  }

  #begin(method: Method, key: string): boolean {
    if (this.busy.value !== null || key === "") return false;
    this.busy.value = method;
    this.written.value = null;
    this.isOutdated.value = false;
    this.#awaited = { method, key };
    return true;
  }

  /**
   * Handles a request event from the stream. The first event with the method and key of this page's
   * last request is taken to be that request, and its timing is shown.
   */
  observe(event: Extract<ProtocolEvent, { type: "request" }>): void {
    if (event.method !== this.#awaited?.method || event.key !== this.#awaited.key) return;
    this.#awaited = null;
    this.timing.value = timingOf(event);
  }
}

/**
 * Converts the API's answer to a get into a result. An absent key is a valid result, not a problem.
 */
export function getResult(key: string, answer: ApiResult<ReadEnvelope>): KeyRequestResult {
  if (answer.ok) {
    const { context, coordinator = null, replicas = [] } = answer.value;
    const siblings = siblingCards(answer.value.siblings);
    const seen = seenWith(siblings);
    return { kind: "read", read: { key, siblings, context, coordinator, replicas, seen } };
  }
  // The 404 problem of an absent key may carry the context of its tombstone.
  const problem: Problem & Partial<ReadResult> = answer.problem;
  if (problem.status !== 404 || !problem.type.endsWith(":absent")) {
    return { kind: "problem", problem };
  }
  const { context = null, coordinator = null, replicas = [], seen = null } = problem;
  return { kind: "read", read: { key, siblings: [], context, coordinator, replicas, seen } };
}

export function writeResult(
  method: "put" | "delete",
  answer: ApiResult<WriteEnvelope>,
): KeyRequestResult {
  return answer.ok
    ? { kind: "written", method, written: answer.value }
    : { kind: "problem", problem: answer.problem };
}

function optionalNumber(text: string): number | undefined {
  return text === "" ? undefined : Number(text);
}
