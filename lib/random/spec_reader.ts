/**
 * A cursor over a latency spec. People type specs on command lines and in forms, so every error
 * says where it is, what was found and what is allowed.
 */

import { inMs, timeUnitNamed } from "./duration.ts";

/**
 * The most characters that a latency spec may have. Specs come from users, so there must be a
 * limit; no sensible mixture reaches it.
 */
export const SPEC_CHARACTERS_MAX = 4_096;

export class SpecError extends Error {
  override name = "SpecError";
  constructor(
    readonly spec: string,
    /** The number of characters in the spec before the error. */
    readonly place: number,
    /** The part of the message that says what is wrong and what is allowed. */
    readonly reason: string,
  ) {
    super(`Cannot read latency '${shortened(spec)}' at character ${place + 1}: ${reason}`);
  }
}

export class SpecReader {
  private at = 0;

  constructor(readonly spec: string) {
    if (spec.length > SPEC_CHARACTERS_MAX) {
      throw new SpecError(
        spec,
        SPEC_CHARACTERS_MAX,
        `a spec may have at most ${SPEC_CHARACTERS_MAX} characters: it has ${spec.length}`,
      );
    }
  }

  /** The position of the next token. */
  get place(): number {
    this.skipSpace();
    return this.at;
  }

  get atEnd(): boolean {
    return this.place === this.spec.length;
  }

  /** Moves the cursor back to an earlier position. */
  rewind(place: number): void {
    this.at = place;
  }

  fail(place: number, reason: string): never {
    throw new SpecError(this.spec, place, reason);
  }

  /** Consumes the character if it comes next, and returns whether it did. */
  takes(character: string): boolean {
    if (this.spec[this.place] !== character) return false;
    this.at++;
    return true;
  }

  /** Consumes the character or fails. `purpose` completes the message: `expected ',' between …`. */
  expect(character: string, purpose: string): void {
    if (!this.takes(character)) {
      this.fail(this.place, `expected '${character}' ${purpose}, found ${this.found()}`);
    }
  }

  /**
   * Consumes and returns the text that the pattern matches at the cursor; null if it does not
   * match.
   */
  match(pattern: RegExp): string | null {
    const sticky = new RegExp(pattern.source, "y");
    sticky.lastIndex = this.place;
    const found = sticky.exec(this.spec)?.[0] ?? null;
    if (found !== null) this.at += found.length;
    return found;
  }

  /** Reads a decimal number. `name` is what error messages call that number. */
  number(name: string): number {
    const place = this.place;
    const text = this.match(/[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?/);
    const value = Number(text);
    if (text === null || !Number.isFinite(value)) {
      this.fail(place, `${name} must be a finite number: found ${text ?? this.found()}`);
    }
    return value;
  }

  /** Reads a number with an optional unit of time, and returns it in ms. */
  duration(name: string): number {
    const value = this.number(name);
    const end = this.at;
    const unit = timeUnitNamed(this.match(/[A-Za-zµμ]+/) ?? "");
    if (unit === null) this.rewind(end);
    return inMs(value, unit ?? "ms");
  }

  /** Describes the next token for an error message, such as `'exp'` or "the end". */
  found(): string {
    const rest = this.spec.slice(this.place);
    if (rest === "") return "the end";
    return `'${/^[A-Za-z0-9.+-]+/.exec(rest)?.[0] ?? rest[0]}'`;
  }

  private skipSpace(): void {
    while (this.spec[this.at] === " ") this.at++;
  }
}

function shortened(spec: string): string {
  return spec.length <= 200 ? spec : `${spec.slice(0, 200)}…`;
}
