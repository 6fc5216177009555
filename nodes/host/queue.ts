/**
 * A FIFO queue for items that are taken almost as soon as they are pushed. It keeps its memory,
 * whereas an array releases its memory whenever it becomes empty, and allocates room for 17 items
 * at the next `push`.
 */
export class Queue<T> {
  private readonly items: (T | undefined)[] = [];
  private start = 0;
  private end = 0;

  push(item: T): void {
    this.items[this.end++] = item;
  }

  /** Removes and returns the first item; undefined when there is none. */
  take(): T | undefined {
    if (this.start === this.end) {
      this.start = 0;
      this.end = 0;
      return undefined;
    }
    const item = this.items[this.start];
    this.items[this.start++] = undefined;
    return item;
  }
}
