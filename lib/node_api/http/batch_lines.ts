/**
 * Parses and writes the lines of a batch (`POST /kv`). Each line becomes the same `KeyRequest` as a
 * request to `/kv/{key}`, and that request's answer is written as a line. So both routes share all
 * the code in between.
 */
import { VALUE_BYTES_MAX } from "../../dynamo/types/config.ts";
import {
  type JsonForm,
  JsonStructureError,
  screenedJson,
  SPARSE_JSON,
} from "../../text/json_structure.ts";
import { withEscapedLineEnds } from "../../text/json_text.ts";
import { BATCH_BYTES_MAX, BATCH_LINES_MAX, BATCH_TYPE, isBatchType } from "../batch_limits.ts";
import { type HttpAnswer, problemAnswer } from "./answers.ts";
import {
  contentTypeOf,
  type KeyQueries,
  type KeyRequest,
  refuseHeaders,
  type RequestHead,
  takeReplace,
  tooLarge,
} from "./key_requests.ts";
import { checkedKey, cut, readQuery, type Target, TargetError } from "./request_target.ts";

export interface RawLine {
  /** The line's number in the body, counted from 1 and including blank lines, as in an editor. */
  readonly number: number;
  readonly bytes: Uint8Array;
}

export interface LineCall extends KeyRequest {
  /** The value to store. It is empty for a get or a delete. */
  readonly value: Uint8Array;
}

export interface Line {
  readonly id: string | number | null;
  /** The method under which metrics count the line. An unknown method counts as a get. */
  readonly method: KeyRequest["method"];
  /** The call to carry out, or the error answer if the line is invalid. */
  readonly call: LineCall | HttpAnswer;
}

export interface LineReading {
  readonly queries: KeyQueries;
  /** Decodes base64 text. Throws if the text is not valid base64. */
  readonly decoded: (base64: string) => Uint8Array;
}

type Fields = Readonly<Record<string, unknown>>;

const NEWLINE = 10;
const BLANKS: readonly (number | undefined)[] = [9, NEWLINE, 13, 32];
/** A strict UTF-8 decoder, which also drops a byte order mark at the start of a line. */
const UTF8 = new TextDecoder("utf-8", { fatal: true });
const ENCODER = new TextEncoder();
const NO_VALUE = new Uint8Array();
const METHODS: readonly unknown[] = ["get", "put", "delete"];
const FIELDS = ["id", "method", "key", "value", "valueBase64", "contentType", "context"];

/**
 * The limits on a line's JSON. Only lines up to 1,024 characters are parsed without a check of
 * their structure, because a batch has up to 1,000 of them.
 */
const LINE_FORM: JsonForm = { ...SPARSE_JSON, smallCharactersMax: 1_024, isFlat: true };
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const COMMA = 0x2c;
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];

const CONTEXT_ADVICE = "give each write the context of a read, in the field context of its line";
/** Headers that a batch refuses, because ignoring them would change what its writes mean. */
const REFUSED_HEADERS = {
  "If-Match": CONTEXT_ADVICE,
  "If-None-Match": CONTEXT_ADVICE,
  "X-Dynamo-Context": CONTEXT_ADVICE,
};

export const BATCH_TOO_LARGE = problemAnswer(
  "too-large",
  `a batch must have at most ${BATCH_LINES_MAX} lines and ${BATCH_BYTES_MAX} bytes: it has more. ` +
    "Nothing was done. Send it in parts",
);

/**
 * The refusal of a body that is a JSON array with one object per line. Read line by line, only its
 * last object, which has no comma, would be valid, and that call alone would be carried out.
 */
const BATCH_IS_ARRAY = problemAnswer(
  "invalid",
  "a batch must have one JSON object on each line: its first line opens a JSON array. " +
    "Nothing was done. Leave out the brackets and the commas between the objects, as jq -c '.[]' does",
);

/**
 * Checks a batch's headers and query. Returns a refusal, or null if its body may be read. Throws
 * {@link TargetError} for a parameter or header that batches do not support.
 */
export function refusalOfBatch(request: RequestHead, { query }: Target): HttpAnswer | null {
  const { headers } = request;
  readQuery(query, {});
  refuseHeaders(request, REFUSED_HEADERS);
  const type = headers.get("content-type");
  if (!isBatchType(type)) {
    const given = type === null ? "missing" : `'${cut(type)}'`;
    const detail = `Content-Type must be ${BATCH_TYPE}: it is ${given}`;
    return problemAnswer("unsupported-media-type", detail, {}, { "accept-post": BATCH_TYPE });
  }
  const encoding = headers.get("content-encoding");
  if (encoding === null || encoding.toLowerCase() === "identity") return null;
  const detail = `a batch must have no Content-Encoding: it is '${cut(encoding)}'`;
  return problemAnswer("unsupported-media-type", detail, {}, { "accept-encoding": "identity" });
}

/** Splits a batch's body into its non-blank lines, or returns the refusal of the whole body. */
export function splitLines(body: Uint8Array): RawLine[] | HttpAnswer {
  if (body.length > BATCH_BYTES_MAX) return BATCH_TOO_LARGE;
  if (beginsAsArray(body)) return BATCH_IS_ARRAY;
  const lines: RawLine[] = [];
  for (let at = 0, number = 1; at < body.length;) {
    if (BLANKS.includes(body[at])) {
      if (body[at++] === NEWLINE) number++;
      continue;
    }
    if (lines.length === BATCH_LINES_MAX) return BATCH_TOO_LARGE;
    const newline = body.indexOf(NEWLINE, at);
    const end = newline === -1 ? body.length : newline;
    lines.push({ number, bytes: body.subarray(at, end) });
    at = end;
  }
  return lines;
}

/** True if the body's first non-blank line begins with `[` and does not end with `]`. */
function beginsAsArray(body: Uint8Array): boolean {
  let at = 0;
  for (;;) {
    if (BLANKS.includes(body[at])) at++;
    else if (BYTE_ORDER_MARK.every((byte, i) => body[at + i] === byte)) {
      at += BYTE_ORDER_MARK.length;
    } else break;
  }
  if (body[at] !== OPEN_LIST) return false;
  const newline = body.indexOf(NEWLINE, at);
  const line = body.subarray(at, newline === -1 ? body.length : newline);
  return lastByteOf(line) !== CLOSE_LIST;
}

/** Returns the last byte of a line that is not white space. */
function lastByteOf(line: Uint8Array): number | undefined {
  return line.findLast((byte) => !BLANKS.includes(byte));
}

export function readLine({ number, bytes }: RawLine, reading: LineReading): Line {
  let id: Line["id"] = null;
  let method: Line["method"] = "get";
  try {
    const fields = fieldsIn(bytes);
    id = idOf(fields["id"]);
    if (!METHODS.includes(fields["method"])) {
      throw wrong("method", "get, put or delete", fields["method"]);
    }
    method = fields["method"] as Line["method"];
    return { id, method, call: callOf(method, fields, reading) };
  } catch (error) {
    if (!(error instanceof TargetError)) throw error;
    const place = id === null ? { line: number } : {};
    return { id, method, call: problemAnswer("invalid", error.message, place) };
  }
}

/** Returns a call's answer as a line: its JSON document, plus the id, status and some headers. */
export function answerLine(id: Line["id"], { status, content, headers }: HttpAnswer): string {
  const { "x-dynamo-mode": mode, "retry-after": retryAfter } = headers;
  let front = `{"id":${JSON.stringify(id)},`;
  // An error's problem document already has a `status` field.
  if (status < 400) front += `"status":${status},`;
  if (mode !== undefined) front += `"mode":"${mode}",`;
  if (retryAfter !== undefined) front += `"retryAfter":${retryAfter},`;
  return withEscapedLineEnds(front + (content?.body as string).slice("{".length));
}

function fieldsIn(bytes: Uint8Array): Fields {
  let fields: unknown;
  try {
    fields = JSON.parse(screenedJson(UTF8.decode(bytes), LINE_FORM));
  } catch (error) {
    const { message } = error as Error;
    if (error instanceof JsonStructureError) throw new TargetError(`this line ${message}`);
    const advice = message.includes("after JSON") ? `. ${adviceOnRest(bytes)}` : "";
    throw new TargetError(`a line must be one JSON object, in UTF-8: ${message}${advice}`);
  }
  if (typeof fields !== "object" || fields === null || Array.isArray(fields)) {
    throw wrong("a line", "one JSON object", fields);
  }
  return fields as Fields;
}

/** Returns advice on the likely mistake when a line has more text after its JSON object. */
function adviceOnRest(line: Uint8Array): string {
  return lastByteOf(line) === COMMA
    ? "Leave out the comma at its end"
    : "curl keeps line ends only with --data-binary";
}

/** Checks a line's id. A number beyond 2^53 would be echoed rounded, and match the wrong call. */
function idOf(id: unknown): string | number {
  if (typeof id === "string") return id;
  if (typeof id === "number" && Math.abs(id) <= Number.MAX_SAFE_INTEGER) return id;
  throw wrong("id", "a string, or a number below 2^53", id);
}

/** Parses a line's fields. Null counts as absent, so any answer's `context` can be sent back. */
function callOf(method: Line["method"], fields: Fields, reading: LineReading): Line["call"] {
  const key = checkedKey(textOf("key", fields["key"]));
  const options = optionsIn(fields, reading.queries[method] as KeyQueries["put"]);
  // These fields correspond to headers, so they are trimmed as header values are.
  const header = (name: string): string | null =>
    (fields[name] ?? null) === null ? null : textOf(name, fields[name]).trim();
  const token = method === "get" ? null : header("context");
  const contentType = method === "put" ? contentTypeOf(header("contentType")) : "";
  const replace = method === "put" && takeReplace(options, token);
  const value = valueIn(method, fields, reading);
  if (value.length > VALUE_BYTES_MAX) return tooLarge(value.length);
  return { method, key, options, token, contentType, replace, value };
}

function optionsIn(fields: Fields, parameters: KeyQueries["put"]): KeyRequest["options"] {
  const options: Record<string, unknown> = {};
  for (const name in fields) {
    const given = fields[name];
    if (given === null || FIELDS.includes(name)) continue;
    if (!Object.hasOwn(parameters, name)) {
      const allowed = [...FIELDS, ...Object.keys(parameters)].join(", ");
      throw new TargetError(`unknown field '${cut(name)}': known here are ${allowed}`);
    }
    const text = typeof given === "object" ? shown(given) : String(given);
    const value = parameters[name as keyof typeof parameters].read(name, text);
    // `raw` is accepted but ignored, because the answer to a line is always JSON.
    if (name !== "raw") options[name] = value;
  }
  return options;
}

function valueIn(method: Line["method"], fields: Fields, { decoded }: LineReading): Uint8Array {
  const { value = null, valueBase64 = null } = fields;
  if (method !== "put") {
    if (value === null && valueBase64 === null) return NO_VALUE;
    throw new TargetError(`only a put has a value: this line is a ${method}`);
  }
  if ((value === null) === (valueBase64 === null)) {
    const has = value === null ? "neither" : "both";
    throw new TargetError(`a put must have either value or valueBase64: it has ${has}`);
  }
  if (value !== null) return ENCODER.encode(textOf("value", value));
  const base64 = textOf("valueBase64", valueBase64);
  try {
    return decoded(base64);
  } catch {
    throw wrong("valueBase64", "base64, with + and /", base64);
  }
}

/**
 * Checks that a field is a string without lone surrogates, which UTF-8 could not store unchanged.
 */
function textOf(name: string, given: unknown): string {
  if (typeof given !== "string") throw wrong(name, "a string", given);
  if (given.isWellFormed()) return given;
  throw new TargetError(`${name} must be valid Unicode text: it has a lone surrogate`);
}

function wrong(name: string, expected: string, given: unknown): TargetError {
  return new TargetError(`${name} must be ${expected}: it is ${shown(given)}`);
}

function shown(given: unknown): string {
  if (typeof given === "string") return `'${cut(given)}'`;
  if (typeof given !== "object" || given === null) {
    return given === undefined ? "missing" : `${given}`;
  }
  return Array.isArray(given) ? "an array" : "an object";
}
