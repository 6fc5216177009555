/** Formats a stored version for JSON answers. */
import type { Version } from "../../dynamo/versions/versions.ts";
import type { Shape } from "../routes.ts";

type Decode = (base64: string) => Uint8Array;

const UTF8 = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const READABLE_BYTES_MAX = 1_024;

/** Returns a version for a JSON answer: its value as text or in base64, its clock and its dot. */
export function shownVersion(version: Version, decoded: Decode): Shape<"Version"> {
  const { value, contentType, clock, dot, dots, stampUs } = version;
  return {
    ...shownValue(value, decoded),
    contentType,
    clock,
    dot,
    ...(dots === undefined ? {} : { dots }),
    stampUs,
  };
}

function shownValue(base64: string | null, decoded: Decode): Partial<Shape<"Version">> {
  if (base64 === null) return { deleted: true };
  try {
    const bytes = decoded(base64);
    const text = UTF8.decode(bytes);
    if (isShorterAsText(text, bytes.length, base64.length)) return { value: text };
  } catch {
    // The value is not valid UTF-8, so it is shown in base64.
  }
  return { valueBase64: base64 };
}

/**
 * True if the value should be shown as text instead of base64. JSON needs six characters for a
 * control character, so a value full of NUL bytes is over four times longer as text than in base64.
 * A short value stays readable text even if some escapes, such as of quotation marks and line ends,
 * make it longer.
 */
function isShorterAsText(text: string, bytes: number, base64Characters: number): boolean {
  const escapes = JSON.stringify(text).length - 2 - text.length;
  return bytes + escapes <= base64Characters ||
    (bytes <= READABLE_BYTES_MAX && escapes <= bytes);
}
