/** What a client gets in place of a network and a clock: simulated nodes that answer as the REST API does. */
import type { ClientHost, Reply } from "../client/host.ts";
import type { NodeRequest } from "../client/http.ts";
import { type Refusal, refused } from "../client/results.ts";
import { OCTETS } from "../client/values.ts";
import type { ClientReply } from "../dynamo/types/client_messages.ts";
import { VALUE_BYTES_MAX } from "../dynamo/types/config.ts";
import type { CausalContext } from "../dynamo/versions/versions.ts";
import {
  KINDS,
  PROBLEM_TYPE_PREFIX,
  type ProblemCode,
  RETRY_AFTER_S,
} from "../node_api/problem_kinds.ts";
import type { SeededRandom } from "../random/seeded.ts";
import { DURATION_MS_MAX } from "../simulation/faults/faults.ts";
import { ScenarioError } from "../simulation/scenario/fields.ts";
import type { Operation } from "../simulation/workload/history.ts";
import type { ClientOutcome } from "../simulation/world/tasks.ts";
import { charactersOf, textIn } from "../text/bytes.ts";
import type { LiveRun } from "./live_run.ts";

type Answer = { readonly reply: Reply } | Refusal;

/** What the clients of one run share, as they may pass contexts on. */
export class Exchanged {
  /** By put. The nodes store its number with the value, for the checkers. */
  readonly values = new Map<number, { readonly bytes: Uint8Array; readonly contentType: string }>();
  /** By key and context. As with real nodes, equal contexts have equal tokens. */
  readonly tokens = new Map<string, string>();
  /** By token: the key, and the start of the last request that returned it. */
  readonly contexts = new Map<string, { readonly key: string; readonly atUs: number }>();
}

const CONTEXT_HEADER = "x-dynamo-context";
const KV_PREFIX = "/kv/";
/** The time of a request that the core does not see, such as one for the ring. */
const ROUND_TRIP_MS = 1;

export class SimulatedHost implements ClientHost {
  private readonly client: number;
  /** By token, the start of this client's last request that returned it. */
  private readonly returnedAt = new Map<string | undefined, number>();

  constructor(
    private readonly live: LiveRun,
    private readonly exchanged: Exchanged,
    private readonly random: SeededRandom,
  ) {
    this.client = live.newClient();
  }

  nowMs(): number {
    return this.live.world.now / 1_000;
  }

  after(ms: number, act: () => void, isLimit = false): () => void {
    return this.live.after(ms, act, isLimit);
  }

  newWriterId(): string {
    return [0, 1, 2].map(() => this.random.uint32().toString(36)).join("-");
  }

  send(request: NodeRequest): Promise<Answer> {
    const { signal, url } = request;
    return new Promise((resolve) => {
      const abort = (isUnsent = false) =>
        resolve(refused("aborted", "the caller aborted the request", isUnsent));
      if (signal?.aborted) return void this.after(0, () => abort(true));
      const onAbort = () => abort();
      signal?.addEventListener("abort", onAbort);
      const end = (answer: Answer) => {
        signal?.removeEventListener("abort", onAbort);
        resolve(answer);
      };
      const [, node = "", path = "", query] = /^([^/]*)([^?]*)\??(.*)$/.exec(url) ?? [];
      const early = path.startsWith(KV_PREFIX)
        ? this.sendForKey(
          request,
          node,
          decodeURIComponent(path.slice(KV_PREFIX.length)),
          query,
          end,
        )
        : this.describe(request, node, path);
      if (early === null) return;
      const isSilent = "error" in early && early.error.code === "timed-out";
      this.after(isSilent ? request.timeoutMs : ROUND_TRIP_MS, () => end(early));
    });
  }

  /** Returns the answer if the request is refused before it reaches the core. */
  private sendForKey(
    request: NodeRequest,
    node: string,
    key: string,
    query: string | undefined,
    end: (answer: Answer) => void,
  ): Answer | null {
    const { method, headers = {} } = request;
    const waitMs = Math.min(request.timeoutMs, DURATION_MS_MAX);
    const bytes = Uint8Array.from(request.body ?? []);
    if (bytes.length > VALUE_BYTES_MAX) {
      return problem(
        "too-large",
        `value must have at most ${VALUE_BYTES_MAX} bytes: it has ${bytes.length}`,
      );
    }
    const contentType = headers["content-type"] ?? OCTETS;
    if (!/^[ -~]{1,255}$/.test(contentType)) {
      return problem("invalid", "Content-Type must be 1 to 255 printable characters");
    }
    const token = headers[CONTEXT_HEADER];
    const context = token === undefined ? null : this.exchanged.contexts.get(token);
    if (context !== null && context?.key !== key) {
      return problem("invalid", `X-Dynamo-Context is no context of '${key}' in this cluster`);
    }
    const act = method === "GET"
      ? "get"
      : ACTS[method === "PUT" ? "put" : "delete"][context ? 1 : 0];
    const text = textIn(bytes);
    const value = text === null ? { valueBase64: btoa(charactersOf(bytes)) } : { value: text };
    const options = Object.fromEntries([...new URLSearchParams(query)].map(readOption));
    const { client, live } = this;
    const given = {
      ...method === "PUT" && value,
      ...context && { contextOf: this.returnedAt.get(token) ?? context.atUs },
    };
    try {
      live.request({ client, act, key, node, options, waitMs, ...given }, (operation, outcome) => {
        end(this.answerTo(operation, outcome, waitMs));
      });
    } catch (error) {
      if (error instanceof ScenarioError) return problem("invalid", error.message);
      throw error;
    }
    this.exchanged.values.set(live.run.driver.history.size, { bytes, contentType });
    return null;
  }

  private answerTo(operation: Operation, outcome: ClientOutcome | null, waitMs: number): Answer {
    if (outcome === null) return silence(operation.node, waitMs);
    if (outcome.kind === "reply") return this.replyOf(operation, outcome.reply);
    return refused(
      "unreachable",
      `${operation.node}: connection ${outcome.kind}`,
      outcome.kind === "refused",
    );
  }

  private tokenOf({ id, key, startedAt }: Operation, context: CausalContext): string {
    const { tokens, contexts } = this.exchanged;
    const content = JSON.stringify([key, context]);
    const token = tokens.get(content) ?? `context-${id}`;
    tokens.set(content, token);
    contexts.set(token, { key, atUs: startedAt });
    this.returnedAt.set(token, startedAt);
    return token;
  }

  private replyOf(operation: Operation, reply: ClientReply): Answer {
    const { key, returned } = operation;
    const seen = reply.status === "error" ? reply.error.context : reply.context;
    const context = seen ? this.tokenOf(operation, seen) : undefined;
    const headers = { [CONTEXT_HEADER]: context, "x-dynamo-mode": this.live.scenario.config.mode };
    if (reply.status === "error") {
      const { code, message, definite, needed, got, unreachable } = reply.error;
      return problem(code, message, { definite, needed, got, unreachable, context }, headers);
    }
    if (reply.status === "written") {
      const { coordinator, acks, hints } = reply;
      return json(200, { key, context, coordinator, acks, hints }, headers);
    }
    const [first, ...more] = returned.flatMap((put) => this.exchanged.values.get(put) ?? []);
    if (first === undefined) return problem("absent", `'${key}' has no value`, {}, headers);
    if (more.length === 0) {
      return answer(200, first.bytes.slice(), { ...headers, "content-type": first.contentType });
    }
    const siblings = [first, ...more]
      .map(({ bytes, contentType }) => ({ valueBase64: btoa(charactersOf(bytes)), contentType }));
    return json(300, { key, context, siblings }, headers);
  }

  /** The ring as the node knows it, or a sign of life. */
  private describe({ timeoutMs }: NodeRequest, node: string, path: string): Answer {
    const { replica, isPaused } = this.live.world.machine(this.live.world.indexOf(node));
    if (replica === null) return refused("unreachable", `${node}: connection refused`, true);
    if (isPaused) return silence(node, timeoutMs);
    if (path !== "/ring") return json(200, {});
    const { ring, membership } = replica;
    const members = membership.entries().filter(({ member }) => membership.isActive(member.id))
      .map(({ member }) => ({ ...member, url: member.id }));
    return json(200, { ...ring.state, members, ringVersion: ring.version, n: ring.n });
  }
}

/** Without a context, and with one. */
const ACTS = { put: ["put", "put-with-context"], delete: ["delete-blind", "delete"] } as const;

function readOption([name, text]: [string, string]): [string, number | boolean | string] {
  if (text === "true" || text === "false") return [name, text === "true"];
  return [name, /^\d+$/.test(text) ? Number(text) : text];
}

type Headers = Readonly<Record<string, string | undefined>>;

function answer(status: number, bytes: Uint8Array, headers: Headers): Answer {
  return { reply: { status, bytes, headers: { get: (name) => headers[name] ?? null } } };
}

function json(status: number, body: object, headers: Headers = {}): Answer {
  const bytes = new TextEncoder().encode(JSON.stringify(body));
  return answer(status, bytes, { "content-type": "application/json", ...headers });
}

function problem(code: ProblemCode, detail: string, members = {}, headers: Headers = {}): Answer {
  const { status, title } = KINDS[code];
  const type = `${PROBLEM_TYPE_PREFIX}${code}`;
  return json(status, { type, title, status, detail, definite: true, ...members }, {
    "content-type": "application/problem+json",
    "retry-after": status === 503 ? RETRY_AFTER_S : undefined,
    ...headers,
  });
}

function silence(node: string, waitMs: number): Refusal {
  return refused("timed-out", `${node} did not answer within ${Math.round(waitMs)} ms`, false);
}
