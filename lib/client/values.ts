/** What an application may write, and how it reads what is stored. */

/** One of several versions, none of which supersedes another. */
export interface Sibling {
  readonly value: Uint8Array;
  readonly contentType: string;
}

/** A value that a client has read. */
export interface StoredValue extends Sibling {
  /** The value as UTF-8 text. */
  text(): string;
  /** The value, parsed. Throws a `SyntaxError` if it is not JSON. Nothing checks `T`. */
  // deno-lint-ignore no-explicit-any -- as `JSON.parse` and `Response.json`
  json<T = any>(): T;
}

export interface Value {
  readonly value: Uint8Array | string;
  readonly contentType?: string;
}

/** Text is stored as UTF-8. The last member is a `Blob`. */
type Content = string | ArrayBufferView | ArrayBufferLike | {
  readonly type: string;
  arrayBuffer(): Promise<ArrayBuffer>;
};

/** What can be written. A value that was read is of the second kind. */
export type NewValue =
  | Content
  | { readonly value: Content; readonly contentType?: string }
  | { readonly json: unknown; readonly contentType?: string };

export const OCTETS = "application/octet-stream";
export const JSON_TYPE = "application/json";
const TEXT = "text/plain; charset=utf-8";
/** `JSON.stringify` turns these into `{}`. */
const NOT_JSON = ["Map", "Set", "Promise", "Error", "RegExp", "ArrayBuffer", "Blob"];

/** Adds `text` and `json`. They are not enumerable, so the value still compares and clones as data. */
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
 * The bytes and type to store; `type` is for a value that names none. The bytes are a copy, as the caller
 * may reuse its buffer. Throws {@link TypeError} for anything that would not be stored whole.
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

/** Unlike `instanceof`, this knows objects of another realm, as under Jest. */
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
