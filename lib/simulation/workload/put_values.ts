/**
 * The values of a run's puts, in base64. Each is unique, so a value tells which put wrote it. That of
 * put 53 is `w53`, and then a space and the bytes that a script gives, or dots up to the workload's size.
 *
 * A long value is a *head*, which has the id, and a padding that is the same for all. Only the head is
 * kept here, so a value takes memory only while a node or the history has it.
 */
import { copyFields } from "../../copy_fields.ts";
import { VALUE_BYTES_MAX } from "../../dynamo/types/config.ts";

/** Three bytes are four characters of base64, so a head can be encoded alone. */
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

  /** Makes the value of a put. */
  add(id: number, given: string | undefined): string {
    // Deno keeps a long result of `btoa` outside the heap. A joined text would count against its limit.
    const value = given === undefined
      ? btoa(`w${id}`.padEnd(this.valueBytes, "."))
      : btoa(`w${id} ${given}`.slice(0, VALUE_BYTES_MAX));
    if (given === undefined && this.padding !== "") this.byHead.set(this.headOf(id), id);
    else this.byValue.set(value, id);
    return value;
  }

  /** Makes the value of a put again, if no script gave it. It takes little memory until it is read. */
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
