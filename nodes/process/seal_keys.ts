/**
 * Stores the keys that verify context tokens, so that a client's context stays valid after the
 * cluster's secret has changed.
 */
import { ContextTokens } from "../codec/context_token.ts";
import type { RecordStore } from "../storage/storage.ts";

const SEAL_KEYS = "seal-keys";
/**
 * The name of the document with the random secret that seals contexts on a node without a cluster
 * secret.
 */
const OWN_SECRET = "seal";

/**
 * Returns the codec for context tokens. It seals new tokens with `secret`, and opens tokens with
 * any key that the store remembers.
 */
export async function loadTokens(
  store: RecordStore,
  secret: string | null,
): Promise<ContextTokens> {
  let own = await store.readMeta(OWN_SECRET) as string | undefined;
  if (secret === null && typeof own !== "string") {
    own = crypto.getRandomValues(new Uint8Array(32)).toHex();
    await store.writeMeta(OWN_SECRET, own);
  }
  const tokens = new ContextTokens(own ?? secret as string);
  tokens.learn(await store.readMeta(SEAL_KEYS));
  if (secret !== null) tokens.use([secret]);
  return tokens;
}

/**
 * Saves the keys of `tokens` now and after each change. Resolves when the first save has ended. A
 * failed save is only reported to `warn`.
 */
export function keepKeys(
  store: RecordStore,
  tokens: ContextTokens,
  warn: (message: string) => void,
): Promise<void> {
  let saving = Promise.resolve();
  const save = async () => {
    const { keys } = tokens;
    // Write only if the keys have changed, so that a start without changes works on a full disk.
    if (String(await store.readMeta(SEAL_KEYS)) !== String(keys)) {
      await store.writeMeta(SEAL_KEYS, keys);
    }
  };
  tokens.onKeys = () => {
    saving = saving.then(save).catch((error) =>
      warn(`cannot store the keys that open contexts: ${error.message}`)
    );
  };
  tokens.onKeys();
  return saving;
}
