/** The forms of values that an application can write, and helpers to read stored values. */

/**
 * One stored version of a key. A key has several if their writers did not see each other's writes.
 */
export interface Sibling {
  readonly value: Uint8Array;
  readonly contentType: string;
}

/** A value that a client has read. */
export interface StoredValue extends Sibling {
  /** Returns the value decoded as UTF-8 text. */
  text(): string;
  /** Parses the value as JSON. Throws a `SyntaxError` if it is not JSON. `T` is not checked. */
  // deno-lint-ignore no-explicit-any -- as `JSON.parse` and `Response.json`
  json<T = any>(): T;
}

export interface Value {
  readonly value: Uint8Array | string;
  readonly contentType?: string;
}

/** The content of a value: text, which is stored as UTF-8, bytes, or a `Blob`. */
type Content = string | ArrayBufferView | ArrayBufferLike | {
  readonly type: string;
  arrayBuffer(): Promise<ArrayBuffer>;
};

/**
 * A value to write: plain content, `{ value, contentType }` as a read returns it, or `{ json }`.
 */
export type NewValue =
  | Content
  | { readonly value: Content; readonly contentType?: string }
  | { readonly json: unknown; readonly contentType?: string };

export const OCTETS = "application/octet-stream";
export const JSON_TYPE = "application/json";
const TEXT = "text/plain; charset=utf-8";
/** The kinds of objects that `JSON.stringify` silently turns into `{}`. */
const NOT_JSON = ["Map", "Set", "Promise", "Error", "RegExp", "ArrayBuffer", "Blob"];

/** Adds `text()` and `json()` to a value. They are not enumerable, so it still compares as data. */
export function readable<T extends Sibling>(given: T): T & StoredValue {
  Object.defineProperty(given, "text", {
    value: () => new TextDecoder("utf-8", { ignoreBOM: true }).decode(given.value),
  });
  Object.defineProperty(given, "json", {
    value: () => JSON.parse(new TextDecoder().decode(given.value)),
  });
  return given as T & StoredValue;
}

/**
 * Returns the bytes and content type to store. `type` applies if the value names no type itself.
 * The bytes are a copy, because the caller may reuse its buffer. Throws {@link TypeError} for a
 * value that cannot be stored without loss.
 */
export function encoded(given: unknown, what: string, type?: string): Sibling | Promise<Sibling> {
  const bytes = (value: Uint8Array, usual = OCTETS) => ({ value, contentType: type ?? usual });
  if (typeof given === "string") return bytes(new TextEncoder().encode(given), TEXT);
  if (ArrayBuffer.isView(given)) {
    return bytes(new Uint8Array(given.buffer, given.byteOffset, given.byteLength).slice());
  }
  const kind = kindOf(given);
  if (kind.endsWith("ArrayBuffer")) return bytes(new Uint8Array(given as ArrayBuffer).slice());
  if (kind === "Blob" || kind === "File") {
    const blob = given as Blob;
    return blob.arrayBuffer().then((all) => bytes(new Uint8Array(all), blob.type || OCTETS));
  }
  const fields = (kind === "Object" ? given : {}) as Record<string, unknown>;
  const names = Object.keys(fields).filter((name) => fields[name] !== undefined);
  const hasOnly = (name: string) =>
    fields[name] !== undefined && names.every((each) => each === name || each === "contentType");
  const own = (fields["contentType"] ?? type) as string | undefined;
  const isRead = fields["outcome"] === "ok" && fields["found"] === true;
  if (isRead || hasOnly("value")) return encoded(fields["value"], `'value' in ${what}`, own);
  if (hasOnly("json") && typeof fields["json"] !== "function") {
    return encoded(JSON.stringify(fields["json"], refuseEmptied), what, own ?? JSON_TYPE);
  }
  const shown = kind === "Object" ? `an object with the fields [${names.slice(0, 8)}]` : kind;
  throw new TypeError(
    `${what} must be text, bytes, { json } or { value, contentType }: it is ${shown}. ` +
      "To store data as JSON, write { json: data }",
  );
}

/** Returns a value's class name. Unlike `instanceof`, this works across realms, as under Jest. */
function kindOf(given: unknown): string {
  if (typeof given !== "object" || given === null) return given === null ? "null" : typeof given;
  return Object.prototype.toString.call(given).slice("[object ".length, -1);
}

function refuseEmptied(_name: string, value: unknown): unknown {
  if (typeof value === "number" && !Number.isFinite(value)) {
    throw new TypeError(`Cannot store ${value} as JSON: it would become null`);
  }
  if (!NOT_JSON.includes(kindOf(value))) return value;
  throw new TypeError(`Cannot store this ${kindOf(value)} as JSON: its content would be lost`);
}
