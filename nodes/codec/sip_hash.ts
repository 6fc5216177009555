/**
 * SipHash-2-4 with 128 bits (Aumasson and Bernstein, "SipHash: a fast short-input PRF", 2012): a
 * message authentication code made for short messages. For about a hundred bytes it takes a quarter
 * of the time of HMAC-SHA256, because nothing has to cross from JavaScript to native code.
 *
 * Each 64-bit word is held in two 32-bit integers: `l` is the lower half, and `h` the upper one.
 */
export const SIP_BYTES = 16;
const KEY_BYTES = 16;
/** The number of SipHash rounds for each 64-bit word of the message. */
const WORD_ROUNDS = 2;
/** The number of finalisation rounds for each 64-bit half of the result. */
const END_ROUNDS = 4;

export class SipHash {
  private readonly key: readonly [number, number, number, number];

  /** Takes the secret key, which must have 16 bytes. */
  constructor(key: Uint8Array) {
    if (key.length !== KEY_BYTES) {
      throw new RangeError(`A key must have ${KEY_BYTES} bytes: it has ${key.length}`);
    }
    const word = (at: number): number => wordAt(key, at, KEY_BYTES);
    this.key = [word(0), word(4), word(8), word(12)];
  }

  /** Hashes the first `length` bytes, and writes the {@link SIP_BYTES} of the result after them. */
  append(bytes: Uint8Array, length: number): void {
    const [k0l, k0h, k1l, k1h] = this.key;
    let l0 = k0l ^ 0x70736575;
    let h0 = k0h ^ 0x736f6d65;
    let l1 = k1l ^ 0x6e646f6d ^ 0xee;
    let h1 = k1h ^ 0x646f7261;
    let l2 = k0l ^ 0x6e657261;
    let h2 = k0h ^ 0x6c796765;
    let l3 = k1l ^ 0x79746573;
    let h3 = k1h ^ 0x74656462;
    const messageRounds = WORD_ROUNDS * ((length >> 3) + 1);
    let wordLow = 0;
    let wordHigh = 0;
    for (let round = 0; round < messageRounds + 2 * END_ROUNDS; round++) {
      if (round < messageRounds && round % WORD_ROUNDS === 0) {
        const at = 8 * (round / WORD_ROUNDS);
        wordLow = wordAt(bytes, at, length);
        wordHigh = wordAt(bytes, at + 4, length);
        // SipHash puts the message's length into the top byte of the last word.
        if (round + WORD_ROUNDS === messageRounds) wordHigh |= length << 24;
        l3 ^= wordLow;
        h3 ^= wordHigh;
      } else if (round === messageRounds) l2 ^= 0xee;
      else if (round === messageRounds + END_ROUNDS) {
        writeWord(bytes, length, l0 ^ l1 ^ l2 ^ l3);
        writeWord(bytes, length + 4, h0 ^ h1 ^ h2 ^ h3);
        l1 ^= 0xdd;
      }

      // v0 += v1; v1 = (v1 <<< 13) ^ v0; v0 <<<= 32
      let low = (l0 + l1) | 0;
      let high = (h0 + h1 + carry(low, l1)) | 0;
      let turned = (l1 << 13) | (h1 >>> 19);
      h1 = ((h1 << 13) | (l1 >>> 19)) ^ high;
      l1 = turned ^ low;
      l0 = high;
      h0 = low;
      // v2 += v3; v3 = (v3 <<< 16) ^ v2
      l2 = (l2 + l3) | 0;
      h2 = (h2 + h3 + carry(l2, l3)) | 0;
      turned = (l3 << 16) | (h3 >>> 16);
      h3 = ((h3 << 16) | (l3 >>> 16)) ^ h2;
      l3 = turned ^ l2;
      // v0 += v3; v3 = (v3 <<< 21) ^ v0
      l0 = (l0 + l3) | 0;
      h0 = (h0 + h3 + carry(l0, l3)) | 0;
      turned = (l3 << 21) | (h3 >>> 11);
      h3 = ((h3 << 21) | (l3 >>> 11)) ^ h0;
      l3 = turned ^ l0;
      // v2 += v1; v1 = (v1 <<< 17) ^ v2; v2 <<<= 32
      low = (l2 + l1) | 0;
      high = (h2 + h1 + carry(low, l1)) | 0;
      turned = (l1 << 17) | (h1 >>> 15);
      h1 = ((h1 << 17) | (l1 >>> 15)) ^ high;
      l1 = turned ^ low;
      l2 = high;
      h2 = low;

      if (round < messageRounds && round % WORD_ROUNDS === WORD_ROUNDS - 1) {
        l0 ^= wordLow;
        h0 ^= wordHigh;
      }
    }
    writeWord(bytes, length + 8, l0 ^ l1 ^ l2 ^ l3);
    writeWord(bytes, length + 12, h0 ^ h1 ^ h2 ^ h3);
  }
}

/** Returns the carry of a 32-bit addition, 0 or 1, given its sum and one of its operands. */
function carry(sum: number, part: number): number {
  return (sum >>> 0) < (part >>> 0) ? 1 : 0;
}

/** Reads the little-endian 32-bit word at `at`. Bytes from `end` on count as 0. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  let word = 0;
  for (let i = Math.min(at + 4, end) - 1; i >= at; i--) word = (word << 8) | (bytes[i] as number);
  return word;
}

function writeWord(bytes: Uint8Array, at: number, word: number): void {
  bytes[at] = word;
  bytes[at + 1] = word >>> 8;
  bytes[at + 2] = word >>> 16;
  bytes[at + 3] = word >>> 24;
}
