/**
 * Encodes runs, lessons and workbench questions in a URL's fragment. A run's link holds the
 * scenario as it was opened, the user's additions, the time, and the trace hash. Whoever opens the
 * link sees the same run, or is told that another version of this program made it.
 */
import type { Fault } from "../../lib/faults/faults.ts";
import type { ScriptedOperation } from "../../lib/simulation/workload/workload_plan.ts";

export interface LinkedRun {
  /** The scenario as it was opened: an object, or the text of a file. */
  readonly scenario: unknown;
  readonly faults: readonly Fault[];
  readonly operations: readonly ScriptedOperation[];
  /**
   * The deliberate bug that the nodes have, by its name in `mutants.ts`. Null for correct nodes.
   */
  readonly mutant: string | null;
  /** The time in the run to show, in virtual µs. */
  readonly at: number;
  readonly traceHash: string;
  /** The key of a request that ends at the time `at`. The page follows that request. */
  readonly key?: string;
  /** The kind of that request, such as "get", because a get and a put may end together. */
  readonly kind?: string;
  /** The id of a request that the page follows. */
  readonly request?: number;
}

/**
 * The default limit on a fragment's length. Longer links may be truncated when they are pasted into
 * a browser or a chat program.
 */
export const LINK_CHARACTERS_MAX = 8_192;
const RUN = "#run=";
const QUESTION = "#question=";
const LESSON = "#lesson=";
/** The limit on a link's decompressed size, because a small link can expand to a huge text. */
const TEXT_BYTES_MAX = 10 * 2 ** 20;

/** Returns the request that a link is about, if any. Of several that fit, it is the slowest. */
export function linkedRequest<T extends { key?: string; kind: string; endedAt: number }>(
  requests: readonly T[],
  { request, key, kind, at }: Partial<LinkedRun>,
): T | undefined {
  if (typeof request === "number") return requests[request - 1];
  if (key === undefined) return undefined;
  return requests.find((each) =>
    each.key === key && each.endedAt === at && each.kind === (kind ?? each.kind)
  );
}

export class LinkError extends Error {
  override name = "LinkError";
}

/**
 * Returns the URL fragment, with its `#`, that holds a run. Returns null if it would be too long.
 */
export function linkTo(run: LinkedRun, charactersMax?: number): Promise<string | null> {
  return packed(RUN, run, charactersMax);
}

/** Returns the URL fragment that holds a lesson, or null if it would be too long. */
export function linkLesson(lesson: unknown): Promise<string | null> {
  return packed(LESSON, lesson);
}

/**
 * Returns the unvalidated lesson in a URL fragment, or null if it has none. If the fragment is
 * damaged, it throws {@link LinkError}.
 */
export function readLinkedLesson(fragment: string): Promise<unknown> {
  return unpacked(LESSON, fragment);
}

/** Returns the URL fragment that holds a workbench question, or null if it would be too long. */
export function linkQuestion(question: unknown): Promise<string | null> {
  return packed(QUESTION, question);
}

export function readLinkedQuestion(fragment: string): Promise<unknown> {
  return unpacked(QUESTION, fragment);
}

/**
 * Returns the run in a URL fragment, or null if it has none. Throws {@link LinkError} if it is
 * damaged.
 */
export async function readLink(fragment: string): Promise<LinkedRun | null> {
  const run = await unpacked(RUN, fragment);
  if (run === null || isLinkedRun(run)) return run;
  throw new LinkError(
    "This link was made by another version of this page, which differs too much.",
  );
}

async function packed(
  prefix: string,
  value: unknown,
  charactersMax = LINK_CHARACTERS_MAX,
): Promise<string | null> {
  const text = new TextEncoder().encode(JSON.stringify(value));
  if (text.length > TEXT_BYTES_MAX) return null;
  const bytes = await through(text, new CompressionStream("deflate-raw"));
  if (bytes.length > charactersMax) return null;
  const fragment = prefix + bytes.toBase64({ alphabet: "base64url", omitPadding: true });
  return fragment.length <= charactersMax ? fragment : null;
}

async function unpacked(prefix: string, fragment: string): Promise<unknown> {
  if (!fragment.startsWith(prefix)) return null;
  try {
    const bytes = Uint8Array.fromBase64(fragment.slice(prefix.length), { alphabet: "base64url" });
    const text = await through(bytes, new DecompressionStream("deflate-raw"));
    return JSON.parse(new TextDecoder().decode(text));
  } catch (error) {
    if (error instanceof LinkError) throw error;
    throw new LinkError("This link is incomplete: ask for it again, or for its content as a file.");
  }
}

function isLinkedRun(run: unknown): run is LinkedRun {
  if (typeof run !== "object" || run === null) return false;
  const { scenario, faults, operations, mutant, at, traceHash } = run as Partial<LinkedRun>;
  return scenario !== undefined && Array.isArray(faults) && Array.isArray(operations) &&
    (mutant === null || typeof mutant === "string") && typeof at === "number" &&
    typeof traceHash === "string";
}

async function through(
  bytes: Uint8Array<ArrayBuffer>,
  stream: CompressionStream | DecompressionStream,
): Promise<Uint8Array<ArrayBuffer>> {
  const parts: Uint8Array[] = [];
  let size = 0;
  for await (const part of new Blob([bytes]).stream().pipeThrough(stream)) {
    size += part.length;
    if (size > TEXT_BYTES_MAX) throw new LinkError("This link unpacks to more than 10 MiB.");
    parts.push(part);
  }
  return new Uint8Array(await new Blob(parts as Uint8Array<ArrayBuffer>[]).arrayBuffer());
}
