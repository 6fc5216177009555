/**
 * Selects the keys to import by `--key` and `--prefix`: a key must match any one of these flags, if
 * any is given. `--since` narrows the selection to keys with a write or delete from that time on.
 */
import { MICROS_PER_MS } from "../../../lib/dynamo/types/ids.ts";
import type { KeyVersions } from "../../../nodes/backup/messages.ts";

export class KeyChoice {
  private readonly keys: ReadonlySet<string>;
  private readonly unusedKeys: Set<string>;
  private readonly unusedPrefixes: Set<string>;

  constructor(
    keys: readonly string[] = [],
    private readonly prefixes: readonly string[] = [],
    private readonly sinceMs = -Infinity,
  ) {
    this.keys = new Set(keys);
    this.unusedKeys = new Set(keys);
    this.unusedPrefixes = new Set(prefixes);
  }

  /** True if the key is to be imported. Also records which flags have matched a key. */
  takes({ key, siblings }: KeyVersions): boolean {
    return this.matches(key) &&
      siblings.some(({ stampUs }) => stampUs >= this.sinceMs * MICROS_PER_MS);
  }

  /** True if the key matches `--key` or `--prefix`, or neither flag is given. Ignores `--since`. */
  matches(key: string): boolean {
    if (this.keys.size + this.prefixes.length === 0) return true;
    const matching = this.prefixes.filter((prefix) => key.startsWith(prefix));
    for (const prefix of matching) this.unusedPrefixes.delete(prefix);
    this.unusedKeys.delete(key);
    return matching.length > 0 || this.keys.has(key);
  }

  /** The `--key` and `--prefix` flags that have matched no key so far. */
  get unmatched(): string[] {
    return [
      ...[...this.unusedKeys].map((key) => `--key '${key}'`),
      ...[...this.unusedPrefixes].map((prefix) => `--prefix '${prefix}'`),
    ];
  }
}
