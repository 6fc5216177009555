/** Builds what a client receives from a simulated node: a reply, or the reason why none came. */
import type { Reply } from "../client/host.ts";
import { type Refusal, refused } from "../client/results.ts";
import { CACHE_CONTROL, type HttpAnswer } from "../node_api/http/answers.ts";

export type SimulatedAnswer =
  | {
    readonly reply: Reply & {
      readonly headers: ReadHeaders;
      readonly bytes: Uint8Array<ArrayBuffer>;
    };
  }
  | Refusal;

interface ReadHeaders {
  readonly all: Readonly<Record<string, string>>;
  get(name: string): string | null;
}

export function replyOf({ status, content, headers }: HttpAnswer): SimulatedAnswer {
  const { type, body = "" } = content ?? {};
  const bytes = typeof body === "string" ? new TextEncoder().encode(body) : body;
  const all: ReadHeaders["all"] = {
    ...headers,
    "cache-control": CACHE_CONTROL,
    ...type !== undefined && { "content-type": type },
  };
  return { reply: { status, bytes, headers: { all, get: (name) => all[name] ?? null } } };
}

export function aborted(isUnsent: boolean): Refusal {
  return refused("aborted", "the caller aborted the request", isUnsent);
}

export function connectionFailed(node: string, how: "refused" | "reset"): Refusal {
  return refused("unreachable", `${node}: connection ${how}`, how === "refused");
}

export function timedOut(node: string, waitMs: number): Refusal {
  return refused("timed-out", `${node} did not answer within ${Math.round(waitMs)} ms`, false);
}
