/** A put's coordinator sends the same siblings to its disk and its peers, but encodes them once. */
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { decodedValue, isLargeValue } from "./decoded_values.ts";

/** Caches the encoded forms of some siblings. Each form is computed on first use. */
export class EncodedSiblings {
  readonly hasLargeValue: boolean;
  #json: string | undefined;
  #bytes: Map<string, Uint8Array<ArrayBuffer>> | undefined;

  constructor(readonly siblings: Siblings) {
    this.hasLargeValue = siblings.some(({ value }) => isLargeValue(value));
  }

  /** The siblings as JSON, with all values inline in base64. */
  get json(): string {
    return this.#json ??= JSON.stringify(this.siblings);
  }

  /**
   * Omits this cache from a request's JSON, whose size matters under an injected bandwidth limit.
   */
  toJSON(): undefined {
    return undefined;
  }

  /** Returns the decoded bytes of one sibling's value. They are shared, and must not be changed. */
  bytesOf(value: string): Uint8Array<ArrayBuffer> {
    this.#bytes ??= new Map();
    const bytes = this.#bytes.get(value) ?? decodedValue(value);
    this.#bytes.set(value, bytes);
    return bytes;
  }
}
