/**
 * Parses the target of a request from the URL as it was sent. Routers decode paths in different
 * ways and accept malformed percent-encoding, so two keys could become one. Therefore keys are
 * decoded here, once and strictly.
 */
import { utf8Length } from "../../dynamo/requests/request_options.ts";
import { KEY_BYTES_MAX } from "../../dynamo/types/config.ts";
import { wholeNumberIn } from "../../whole_numbers.ts";
import { PRETTY } from "./pretty.ts";
import { switchIn } from "./raw.ts";

/** The error for a malformed request. Its message is sent to the client. */
export class TargetError extends Error {
  override name = "TargetError";
}

export interface Target {
  /** The `host:port` of the URL, as the client wrote it. */
  readonly authority: string;
  /** The URL's path, from the first slash up to the question mark, still percent-encoded. */
  readonly path: string;
  /** The URL's query, without the question mark. It is "" if there is none. */
  readonly query: string;
}

export function targetOf(url: string): Target {
  const start = url.indexOf("//") + 2;
  const slash = url.indexOf("/", start);
  if (slash === -1) return { authority: url.slice(start), path: "/", query: "" };
  const mark = url.indexOf("?", slash);
  return {
    authority: url.slice(start, slash),
    path: mark === -1 ? url.slice(slash) : url.slice(slash, mark),
    query: mark === -1 ? "" : url.slice(mark + 1),
  };
}

/** Decodes the key after `prefix` (such as `/kv/`). Throws {@link TargetError} if it is invalid. */
export function keyIn(path: string, prefix: string): string {
  const segment = path.slice(prefix.length);
  if (segment.includes("/")) {
    throw new TargetError(
      `a key must be one segment of the path, with slashes written as %2F: it is '${cut(segment)}'`,
    );
  }
  if (!/^[!-~]*$/.test(segment)) {
    throw new TargetError("a key must be percent-encoded: the path has characters beyond ASCII");
  }
  return checkedKey(segment.includes("%") ? decoded(segment) : segment);
}

/** Returns the key, or throws {@link TargetError} if it is empty, too long, `.` or `..`. */
export function checkedKey(key: string): string {
  if (key === "." || key === "..") {
    throw new TargetError(
      `a key cannot be '${key}': most clients and proxies resolve it as a path`,
    );
  }
  const bytes = utf8Length(key);
  if (bytes < 1 || bytes > KEY_BYTES_MAX) {
    throw new TargetError(
      `key must have 1 to ${KEY_BYTES_MAX} bytes of UTF-8: current length is ${bytes}`,
    );
  }
  return key;
}

/** Decodes percent-encoded UTF-8. Throws {@link TargetError} if the encoding is malformed. */
export function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new TargetError(
      `a key's percent-encoding must encode UTF-8 bytes as %XX: it is '${cut(segment)}'`,
    );
  }
}

/** The parser and the OpenAPI description of one query parameter. */
interface QueryParameter<T> {
  readonly description: string | undefined;
  /** The JSON Schema of the parameter's value. */
  readonly schema: Readonly<Record<string, unknown>>;
  /** Parses a value. Throws a {@link TargetError} that names the parameter and what is allowed. */
  readonly read: (name: string, value: string) => T;
}

export type QueryParameters<T> = { readonly [name in keyof T]-?: QueryParameter<T[name]> };

export function wholeNumber(
  min: number,
  max: number,
  description?: string,
): QueryParameter<number> {
  const read = (name: string, value: string) => {
    const number = wholeNumberIn(value, min, max);
    if (number !== undefined) return number;
    throw new TargetError(
      `${name} must be a whole number from ${min} to ${max}: current value is '${cut(value)}'`,
    );
  };
  return { description, schema: { type: "integer", minimum: min, maximum: max }, read };
}

export function trueOrFalse(description?: string): QueryParameter<boolean> {
  const read = (name: string, value: string) => {
    if (value === "true" || value === "false") return value === "true";
    throw new TargetError(`${name} must be true or false: current value is '${cut(value)}'`);
  };
  return { description, schema: { type: "string", enum: ["true", "false"] }, read };
}

/** Returns a boolean parameter that is on if only its name is given, as in `?raw`. */
export function onOrOff(description: string): QueryParameter<boolean> {
  const read = (name: string, value: string) => switchIn(value) ?? trueOrFalse().read(name, value);
  return { description, schema: { type: "boolean" }, read };
}

export function text(charactersMax: number, description?: string): QueryParameter<string> {
  const read = (name: string, value: string) => {
    if (value.length <= charactersMax) return value;
    throw new TargetError(
      `${name} must have at most ${charactersMax} characters: it has ${value.length}`,
    );
  };
  return { description, schema: { type: "string", maxLength: charactersMax }, read };
}

/** Reads a query with a table of its parameters. Refuses unknown and repeated parameters. */
export function readQuery<T extends Record<string, unknown>>(
  query: string,
  parameters: QueryParameters<T>,
): Partial<T> {
  const found: Partial<T> = {};
  if (query === "") return found;
  for (const [name, value] of new URLSearchParams(query)) {
    if (name === PRETTY) continue;
    if (!Object.hasOwn(parameters, name)) {
      const allowed = Object.keys(parameters).join(", ") || "none";
      throw new TargetError(`unknown parameter '${cut(name)}': allowed here are ${allowed}`);
    }
    if (Object.hasOwn(found, name)) throw new TargetError(`parameter ${name} is given twice`);
    found[name as keyof T] = parameters[name as keyof T].read(name, value);
  }
  return found;
}

/** Shortens a client's text to 60 characters, for quoting in an error message. */
export function cut(text: string): string {
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}
