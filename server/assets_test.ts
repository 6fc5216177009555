import assert from "node:assert/strict";
import { buildAssets } from "./assets.ts";

/** Runs `work` while the bundler is replaced. */
async function withBundler<T>(
  bundle: () => Deno.bundle.Result,
  work: () => Promise<T>,
): Promise<T> {
  const real = Deno.bundle;
  Object.defineProperty(Deno, "bundle", { value: () => Promise.resolve().then(bundle) });
  try {
    return await work();
  } finally {
    Object.defineProperty(Deno, "bundle", { value: real });
  }
}

const uncached: Parameters<typeof buildAssets>[1] = (_project, bundle) => bundle();

function bundled(path: string): Deno.bundle.Result {
  const file = { path, contents: new Uint8Array([1]), hash: "", text: () => "" };
  return { success: true, errors: [], warnings: [], outputFiles: [file] };
}

Deno.test("assets: pages get their scripts from the bundler's paths on every system", async () => {
  for (const path of ["/project/bundle/islands/pbs.js", "C:\\project\\bundle\\islands\\pbs.js"]) {
    const assets = await withBundler(
      () => bundled(path),
      () => buildAssets(async () => {}, uncached),
    );
    const script = assets.scriptOf("pbs") ?? "";
    assert.match(script, /^\/assets\/\w+\/islands\/pbs\.js$/, path);
    assert.deepEqual(assets.files.get(script)?.body, new Uint8Array([1]));
  }
});

Deno.test("assets: the bundler that an updated Deno lacks is fetched", async () => {
  let isFetched = false;
  const bundle = () => {
    if (isFetched) return bundled("/project/bundle/islands/pbs.js");
    throw new Error("failed to download esbuild package tarball @esbuild/linux-x64@0.25.5");
  };
  const fetchMissing = () => Promise.resolve(void (isFetched = true));
  const assets = await withBundler(bundle, () => buildAssets(fetchMissing, uncached));
  assert.equal(assets.warning, null);
  assert.notEqual(assets.scriptOf("pbs"), null);
});
