/**
 * Makes the values of a run's puts, in base64. Each value is unique, so it tells which put wrote
 * it. The value of put 53 begins with `w53`. Then come a space and the bytes that a script gives,
 * or else dots up to the workload's value size.
 *
 * A long value consists of a *head*, which has the id, and a padding that is the same for all. Only
 * the head is kept here, so a value takes memory only while a node or the history has it.
 */
import { copyFields } from "../../copy_fields.ts";
import { VALUE_BYTES_MAX } from "../../dynamo/types/config.ts";

/**
 * The length of a value's head. It is a multiple of three bytes, so that the head can be encoded in
 * base64 by itself.
 */
const HEAD_BYTES = 24;
const HEAD_LENGTH = HEAD_BYTES / 3 * 4;

export class PutValues {
  private readonly padding: string;
  private readonly byValue = new Map<string, number>();
  private readonly byHead = new Map<string, number>();

  constructor(private readonly valueBytes: number) {
    this.padding = btoa(".".repeat(Math.max(0, valueBytes - HEAD_BYTES)));
  }

  clone(): PutValues {
    return copyFields<PutValues>(this, new PutValues(0));
  }

  /** Returns the value for the put with this id, and remembers which put it belongs to. */
  add(id: number, given: string | undefined): string {
    // The entire value is encoded at once, because Deno keeps a long result of `btoa` outside the
    // heap. Joining head and padding would count against the heap's limit.
    const value = given === undefined
      ? btoa(`w${id}`.padEnd(this.valueBytes, "."))
      : btoa(`w${id} ${given}`.slice(0, VALUE_BYTES_MAX));
    if (given === undefined && this.padding !== "") this.byHead.set(this.headOf(id), id);
    else this.byValue.set(value, id);
    return value;
  }

  /**
   * Rebuilds the value of a put to which no script gave a value. The string takes little memory
   * until it is read.
   */
  paddedValueOf(id: number): string {
    return this.headOf(id) + this.padding;
  }

  writerOf(value: string): number | undefined {
    const id = this.padding === "" ? undefined : this.byHead.get(value.slice(0, HEAD_LENGTH));
    const isPadded = id !== undefined && value.slice(HEAD_LENGTH) === this.padding;
    return isPadded ? id : this.byValue.get(value);
  }

  private headOf(id: number): string {
    return btoa(`w${id}`.padEnd(Math.min(this.valueBytes, HEAD_BYTES), "."));
  }
}
