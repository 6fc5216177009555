/** The variable that seeds new rings, which are otherwise random. Tests set it to be repeatable. */
export const RING_SEED_VARIABLE = "DYNAMO_TEST_SEED";

/** Returns the seed for new rings that were given none. It is undefined outside tests. */
export function defaultRingSeed(): string | undefined {
  const { state } = Deno.permissions.querySync({ name: "env", variable: RING_SEED_VARIABLE });
  return state === "granted" ? Deno.env.get(RING_SEED_VARIABLE) : undefined;
}
