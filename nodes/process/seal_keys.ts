/** Keeps the keys that open context tokens in the node's store, so that they outlast their secrets. */
import { ContextTokens } from "../codec/context_token.ts";
import type { RecordStore } from "../storage/storage.ts";

const SEAL_KEYS = "seal-keys";
/** A node without a cluster secret seals contexts with a secret of its own. */
const OWN_SECRET = "seal";

/** Tokens that are sealed with `secret`, and open with every key that the store remembers. */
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

/** Stores the keys now and after each change. Resolves when the present ones are stored. */
export function keepKeys(
  store: RecordStore,
  tokens: ContextTokens,
  warn: (message: string) => void,
): Promise<void> {
  let saving = Promise.resolve();
  const save = async () => {
    const { keys } = tokens;
    // An unchanged start needs no room on the disk.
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
