/**
 * Checks invariants: conditions that hold if this code is correct, whatever the network, the disks
 * and the clients do. The checks stay on in production, because a node with a broken invariant
 * could spread wrong data. Such a node stops and names the invariant (as in TigerBeetle's
 * TIGER_STYLE).
 *
 * Never assert anything about input: what a peer, a client or a disk gets wrong must not stop a
 * node. Most bad input is refused or ignored where it arrives. But some gets in, such as siblings
 * that supersede each other, so an assertion on its results must exempt it (`versions/sound.ts`).
 */

/** The error for a broken invariant, after which the node's state cannot be trusted. */
export class InvariantError extends Error {
  override name = "InvariantError";
}

/**
 * Throws {@link InvariantError} unless the condition holds. `invariant` says what should be true,
 * and up to four values follow for the error message. The message is built only on failure, so hot
 * paths can afford the check.
 */
export function assert(
  condition: boolean,
  invariant: string,
  first?: unknown,
  second?: unknown,
  third?: unknown,
  fourth?: unknown,
): asserts condition {
  if (!condition) throw broken(invariant, [first, second, third, fourth]);
}

function broken(invariant: string, given: readonly unknown[]): InvariantError {
  const values = given.filter((value) => value !== undefined).map(format);
  return new InvariantError(
    values.length === 0 ? invariant : `${invariant} (found ${values.join(", ")})`,
  );
}

function format(value: unknown): string {
  return typeof value === "object" ? JSON.stringify(value) : `${value}`;
}
