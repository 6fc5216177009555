/** A new ring without a seed is random. A test suite sets this variable, so that its failures repeat. */
export const RING_SEED_VARIABLE = "DYNAMO_TEST_SEED";

/** The seed of new rings that were given none; undefined outside tests. */
export function defaultRingSeed(): string | undefined {
  const { state } = Deno.permissions.querySync({ name: "env", variable: RING_SEED_VARIABLE });
  return state === "granted" ? Deno.env.get(RING_SEED_VARIABLE) : undefined;
}
