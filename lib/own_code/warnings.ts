/** What may make a green result mean little. It goes to the console, and into the result. */
export class Warnings {
  readonly texts: string[] = [];
  private readonly kinds = new Set<string>();

  /** Only the first of a kind is told, as most seeds would repeat it. */
  add(kind: string, text: string): void {
    if (this.kinds.has(kind)) return;
    this.kinds.add(kind);
    this.texts.push(text);
    console.warn(`dynamo-simulator: ${text}`);
  }
}
