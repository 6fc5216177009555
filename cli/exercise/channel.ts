/**
 * Carries one value at a time between the checker's thread and the student's thread. The channel
 * uses shared memory and blocks, because the simulator cannot wait for a promise.
 */
import { deserialize, serialize } from "node:v8";

const BYTES_MAX = 16 * 2 ** 20;
/** The index, in the shared memory's head, of the side that may read and send next. */
const TURN = 0;
/** The index, in the shared memory's head, of the serialised value's length in bytes. */
const LENGTH = 1;
const HEAD_BYTES = 8;
const SIDES = { checker: 0, student: 1 } as const;

export class Channel {
  private readonly head: Int32Array;
  private readonly body: Uint8Array;
  private readonly own: number;

  constructor(
    side: keyof typeof SIDES,
    readonly memory: SharedArrayBuffer = new SharedArrayBuffer(BYTES_MAX),
  ) {
    this.own = SIDES[side];
    this.head = new Int32Array(memory, 0, 2);
    this.body = new Uint8Array(memory, HEAD_BYTES);
  }

  send(value: unknown): void {
    const bytes = serialize(value);
    this.body.set(bytes);
    this.head[LENGTH] = bytes.length;
    Atomics.store(this.head, TURN, 1 - this.own);
    Atomics.notify(this.head, TURN);
  }

  /**
   * Blocks until a value arrives from the other thread, for at most `ms`. Returns true if one has
   * arrived.
   */
  wait(ms: number): boolean {
    const turn = Atomics.load(this.head, TURN);
    if (turn !== this.own) Atomics.wait(this.head, TURN, turn, ms);
    return Atomics.load(this.head, TURN) === this.own;
  }

  read(): unknown {
    return deserialize(this.body.slice(0, this.head[LENGTH]));
  }
}
