/** Collects reasons why a pass may prove little. Each goes to the console and into the result. */
export class Warnings {
  readonly texts: string[] = [];
  private readonly kinds = new Set<string>();

  /** Reports a warning unless one of its kind was reported, as most seeds would repeat it. */
  add(kind: string, text: string): void {
    if (this.kinds.has(kind)) return;
    this.kinds.add(kind);
    this.texts.push(text);
    console.warn(`dynamo-simulator: ${text}`);
  }
}
