/** Collects reasons why a pass may prove little. Each goes to the console and into the result. */

/**
 * The kinds of warnings. Users list these codes in `strict: { allow }`, so a code is never renamed
 * or removed. `docs/testing-reference.md` explains each.
 */
export const WARNING_CODES = [
  "unfaulted",
  "unproven",
  "unused-store",
  "unused-process",
  "undeclared-process",
  "restart-loop",
  "unused-server",
  "failing-server",
  "failing-route",
  "handler-error",
  "returned-false",
  "time-limit",
  "not-repeatable",
  "time-backwards",
  "mocked-date",
  "real-clock",
  "race",
  "polling",
  "open-work",
  "late-call",
  "unreachable-address",
  "real-socket",
  "real-port",
  "real-signal",
  "websocket",
  "exit-code",
  "ignored-option",
  "unknown-option",
  "no-globals",
] as const;

export type WarningCode = typeof WARNING_CODES[number];

export class Warnings {
  readonly texts: string[] = [];
  /** The texts as they were printed: each is followed by the line that waives its warning. */
  private readonly printed: string[] = [];
  private readonly codes = new Set<WarningCode>();
  private readonly reported = new Set<string>();

  /** `allowed` holds the codes that the user has waived. Their warnings are dropped. */
  constructor(private readonly allowed: readonly WarningCode[] = []) {}

  allows(code: WarningCode): boolean {
    return this.allowed.includes(code);
  }

  /**
   * Reports a warning once for each code and `subject`, as most seeds would repeat it. The subject
   * tells apart the warnings of one code, such as those about two addresses.
   */
  add(code: WarningCode, text: string, subject = ""): void {
    const key = `${code} ${subject}`;
    if (this.allows(code) || this.reported.has(key)) return;
    this.reported.add(key);
    this.codes.add(code);
    const whole = `${text}\nTo waive this warning: ${this.optionFor([code])}`;
    this.texts.push(text);
    this.printed.push(whole);
    console.warn(`dynamo-simulator: ${whole}`);
  }

  /** Returns lines that list the warnings so far, for the error of `strict`. */
  linesToWaive(): string[] {
    const all = this.codes.size > 1 ? [`To waive them all: ${this.optionFor(this.codes)}`] : [];
    return [...this.printed.map(itemOf), ...all];
  }

  /** Returns lines that list the warnings so far, if any, for the error of a test that has failed. */
  linesToExplain(): string[] {
    if (this.texts.length === 0) return [];
    return ["The test also had warnings, which may explain it:", ...this.texts.map(itemOf)];
  }

  private optionFor(codes: Iterable<WarningCode>): string {
    const quoted = [...this.allowed, ...codes].map((each) => `"${each}"`);
    return `strict: { allow: [${quoted.join(", ")}] }`;
  }
}

function itemOf(text: string): string {
  return `- ${text.replaceAll("\n", "\n  ")}`;
}
