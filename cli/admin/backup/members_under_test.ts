/**
 * Fake members for tests of the export. A test scripts their pages of records, and they answer in
 * virtual time.
 */
import { ok } from "node:assert/strict";
import { ClusterError } from "../../../cluster/client/cluster_error.ts";
import type { Position } from "../../../lib/dynamo/ring/position.ts";
import type { MemberStatus } from "../../../lib/dynamo/types/ids.ts";
import type { NodeApi } from "../../../lib/node_api/routes.ts";
import type { KnownMember, RecordPage } from "../../../nodes/backup/messages.ts";
import type { Access } from "../access.ts";

/**
 * These limits detect an endless loop: too many requests, or too many readings of the clock between
 * two requests.
 */
const REQUESTS_MAX = 400;
const CLOCK_READS_MAX = 30;

/** Returns the ring position that begins with these hex digits. */
export const at = (digits: string): Position => digits.padEnd(32, "0");
export const DOWN = new ClusterError("failed", "it is down");

export function known(id: string, memberStatus: MemberStatus = "member", version = 0): KnownMember {
  return { id, url: `http://${id}`, memberStatus, version };
}

/**
 * Returns a record whose position is given by the first characters of its key. A higher counter
 * supersedes a lower one.
 */
export function record(key: string, counter = 1): RecordPage["records"][number] {
  const clock = counter === 1 ? [] : [["a", counter - 1] as const];
  const version = { value: "YQ==", contentType: "a/b", dot: ["a", counter] as const, stampUs: 1 };
  return { key, position: at(key.split("-")[0] as string), siblings: [{ ...version, clock }] };
}

/** Replaces a property until the result is disposed of. */
export function replacing<T extends object, K extends keyof T>(
  object: T,
  name: K,
  value: T[K],
): Disposable {
  const own = Object.getOwnPropertyDescriptor(object, name);
  Object.defineProperty(object, name, { value, configurable: true });
  return {
    [Symbol.dispose]: () =>
      void (own ? Object.defineProperty(object, name, own) : Reflect.deleteProperty(object, name)),
  };
}

type Query = NodeApi["GET /backup/records"]["query"];

interface PageRequest {
  readonly url: string;
  readonly id: string;
  /** The number of requests that this member has had before this one. */
  readonly nth: number;
  readonly atMs: number;
  readonly from: Position;
  readonly to: Position | null;
  readonly since: string | null;
}

/**
 * Scripts a member's answer: how it differs from that of a healthy member without records, and how
 * long it takes.
 */
export type Script = (
  request: PageRequest,
) => (Partial<RecordPage> & { readonly failure?: ClusterError; readonly ms?: number }) | undefined;

export class ScriptedMembers implements Disposable {
  readonly requests: PageRequest[] = [];
  readonly timeoutMs = 1_000;
  private nowMs = 500_000;
  private clockReads = 0;
  private readonly clock = replacing(performance, "now", () => {
    ok(++this.clockReads <= CLOCK_READS_MAX, "the reader waits without asking");
    return this.nowMs;
  });

  constructor(private readonly script: Script) {}

  readonly ask =
    ((url: string, _: string, { query = {} }: { query?: Query }) =>
      this.page(url, query)) as Access[
        "ask"
      ];

  requestsOf(id: string): PageRequest[] {
    return this.requests.filter((request) => request.id === id);
  }

  private async page(url: string, query: Query): Promise<RecordPage> {
    const id = new URL(url).hostname;
    const { from = "", to = null, since = null } = query;
    this.clockReads = 0;
    const nth = this.requestsOf(id).length;
    const request = { url, id, nth, atMs: this.nowMs, from, to, since };
    ok(this.requests.push(request) <= REQUESTS_MAX, "the reader does not come to an end");
    ok(
      to === null || (to.length === from.length && from < to),
      `${from} to ${to} is no part of the ring`,
    );
    const { failure, ms = 0, records = [], ...page } = this.script(request) ?? {};
    // The clock advances only after a microtask, so that all requests of a round leave at the same
    // virtual time.
    await Promise.resolve();
    this.nowMs += ms;
    if (failure !== undefined) throw failure;
    const end = page.end ?? to;
    const isInside = ({ position }: { position: Position }) =>
      since !== null && position >= from && (end === null || position < end);
    return {
      node: id,
      members: [],
      mark: `${id}.${nth}`,
      moved: since === null,
      complete: [{ start: at("0"), end: at("0") }],
      recovering: false,
      damaged: [],
      ...page,
      end,
      records: records.filter(isInside),
    };
  }

  [Symbol.dispose](): void {
    this.clock[Symbol.dispose]();
  }
}
