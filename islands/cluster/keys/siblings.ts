/**
 * Prepares siblings for display: makes each version's value readable, and computes their union for
 * a merge.
 */
import type { Dot } from "../../../lib/dynamo/versions/clock.ts";
import type { SeenVersions, SiblingView } from "../../../contract/api.ts";

export interface SiblingCard {
  /** The value as text or, if it is binary, its first bytes in hexadecimal. */
  readonly text: string;
  /** True if `text` is the value itself, so that it can be edited and written back. */
  readonly isText: boolean;
  readonly bytes: number;
  readonly contentType: string;
  readonly dot: Dot;
  /** The versions that this version's writer had seen. */
  readonly seen: SeenVersions;
}

export function siblingCards(siblings: readonly SiblingView[]): SiblingCard[] {
  return siblings.map((sibling) => ({
    ...shownValue(sibling),
    contentType: sibling.contentType,
    dot: sibling.dot,
    seen: { clock: sibling.clock, dots: sibling.dots },
  }));
}

function shownValue(sibling: SiblingView): Pick<SiblingCard, "text" | "isText" | "bytes"> {
  if (sibling.value !== undefined) {
    const bytes = new TextEncoder().encode(sibling.value).length;
    return { text: sibling.value, isText: true, bytes };
  }
  const bytes = Uint8Array.fromBase64(sibling.valueBase64 ?? "");
  const text = textIn(bytes);
  if (text !== null) return { text, isText: true, bytes: bytes.length };
  const head = [...bytes.slice(0, 64)].map((byte) => byte.toString(16).padStart(2, "0"));
  return {
    text: head.join(" ") + (bytes.length > 64 ? " …" : ""),
    isText: false,
    bytes: bytes.length,
  };
}

/**
 * Decodes bytes as text, or returns null if they are binary. A node sends even text as base64 if
 * that is shorter in JSON, as it is for long text with many quotation marks.
 */
function textIn(bytes: Uint8Array): string | null {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return text.includes("\0") ? null : text;
  } catch {
    return null;
  }
}

/** A merged value, which contains each distinct item or line of the siblings once. */
interface Union {
  readonly text: string;
  readonly of: "items" | "lines";
  readonly count: number;
}

/**
 * Returns the union of the siblings as sets: of their items if all are JSON arrays, and otherwise
 * of their lines. Returns null if any sibling is not text.
 */
export function unionOf(siblings: readonly SiblingCard[]): Union | null {
  if (!siblings.every(({ isText }) => isText)) return null;
  const lists = siblings.map(({ text }) => jsonListIn(text));
  if (lists.every((list) => list !== null)) {
    const items = new Map(lists.flat().map((item) => [JSON.stringify(item), item]));
    return { text: JSON.stringify([...items.values()]), of: "items", count: items.size };
  }
  const lines = new Set(siblings.flatMap(({ text }) => text.split("\n")));
  return { text: [...lines].join("\n"), of: "lines", count: lines.size };
}

function jsonListIn(text: string): readonly unknown[] | null {
  try {
    const json: unknown = JSON.parse(text);
    return Array.isArray(json) ? json : null;
  } catch {
    return null;
  }
}
