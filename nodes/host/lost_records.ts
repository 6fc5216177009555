/**
 * The damaged records that this process has given up. Their keys look absent, so the node warns of each
 * until it has stored that key again.
 */
import { type Position, positionOf } from "../../lib/dynamo/ring/position.ts";
import type { Observation } from "../../lib/dynamo/types/observations.ts";
import type { Warning } from "../../lib/health/warnings.ts";
import { plural } from "../../lib/text/format.ts";
import type { RecordStore } from "../storage/storage.ts";
import { forExample } from "./fitness.ts";

export class LostRecords {
  private readonly lost = new Map<string, Position>();

  observe(observation: Observation): void {
    if (observation.type !== "recovered" || observation.isLost !== true) return;
    this.lost.set(observation.key, positionOf(observation.key));
  }

  /** Must be called often: a key that is stored again may soon be deleted and reaped. */
  forgetStored(store: RecordStore): void {
    for (const [key, at] of this.lost) if (store.sizeOf(key, at) > 0) this.lost.delete(key);
  }

  warnings(store: RecordStore, namesKeys: boolean): Warning[] {
    const { lost } = this;
    this.forgetStored(store);
    if (lost.size === 0) return [];
    const count = plural(lost.size, "damaged record was", "damaged records were");
    const examples = forExample(lost.keys(), namesKeys);
    const text =
      `${count} given up${examples}. No owner had a readable copy, so such a key may look absent`;
    return [{ code: "record-lost", text }];
  }
}
