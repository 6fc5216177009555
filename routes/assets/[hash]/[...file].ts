import { assetResponse } from "../../../server/assets.ts";
import { define } from "../../../server/define.ts";

export const handler = define.handlers({
  /** Serves an asset. Its path contains a hash of the content, so browsers may cache it forever. */
  async GET({ state, url }) {
    return assetResponse(await state.assets, url.pathname, "public, max-age=31536000, immutable");
  },
});
