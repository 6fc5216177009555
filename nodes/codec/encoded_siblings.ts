/** The coordinator of a put gives the same siblings to its disk and to its peers, and encodes them once. */
import type { Siblings } from "../../lib/dynamo/versions/versions.ts";
import { decodedValue, isLargeValue } from "./decoded_values.ts";

/** Each form is made when it is first asked for. */
export class EncodedSiblings {
  readonly hasLargeValue: boolean;
  #json: string | undefined;
  #bytes: Map<string, Uint8Array<ArrayBuffer>> | undefined;

  constructor(readonly siblings: Siblings) {
    this.hasLargeValue = siblings.some(({ value }) => isLargeValue(value));
  }

  /** With all values in it. */
  get json(): string {
    return this.#json ??= JSON.stringify(this.siblings);
  }

  /** It adds nothing to a request that brings it, whose size an injected bandwidth depends on. */
  toJSON(): undefined {
    return undefined;
  }

  /** The bytes of one of the values. Nobody may change them. */
  bytesOf(value: string): Uint8Array<ArrayBuffer> {
    this.#bytes ??= new Map();
    const bytes = this.#bytes.get(value) ?? decodedValue(value);
    this.#bytes.set(value, bytes);
    return bytes;
  }
}
