/**
 * A set of a load's keys, such as those whose write was acknowledged. It takes one byte per key,
 * because there may be many millions.
 */
import { KEY_PREFIX } from "../random/keys.ts";

export class WrittenKeys {
  private isWritten = new Uint8Array(0);

  add(key: string): void {
    const number = numberOf(key);
    if (number >= this.isWritten.length) {
      const grown = new Uint8Array(2 * number + 1);
      grown.set(this.isWritten);
      this.isWritten = grown;
    }
    this.isWritten[number] = 1;
  }

  has(key: string): boolean {
    return this.isWritten[numberOf(key)] === 1;
  }

  *keys(): Generator<string> {
    for (let number = 0; number < this.isWritten.length; number++) {
      if (this.isWritten[number] === 1) yield `${KEY_PREFIX}${number}`;
    }
  }
}

function numberOf(key: string): number {
  return Number(key.slice(KEY_PREFIX.length));
}
