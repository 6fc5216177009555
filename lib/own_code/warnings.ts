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
  readonly printed: string[] = [];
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
    const codes = [...this.allowed, code].map((each) => `"${each}"`).join(", ");
    const whole = `${text}\nTo waive this warning: strict: { allow: [${codes}] }`;
    this.texts.push(text);
    this.printed.push(whole);
    console.warn(`dynamo-simulator: ${whole}`);
  }
}
