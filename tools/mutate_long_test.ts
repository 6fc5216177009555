import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { DEVELOPMENT_LOCK } from "./set_up.ts";

async function mutate(...args: string[]) {
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "-A",
      DEVELOPMENT_LOCK,
      fileURLToPath(new URL("./mutate.ts", import.meta.url)),
      ...args,
    ],
  }).output();
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  return { code, out: text(stdout), err: text(stderr) };
}

Deno.test("mutate: mistakes in the code are noticed, and the report says by what", async () => {
  const folder = "lib/dynamo/versions";
  const args = ["--below", folder, "--tests", folder, "--sample", "8", "--fuzz-seeds", "0"];
  const { code, out } = await mutate(...args, "--workers", "1", "--least", "0", "--json");
  const { results, percent } = JSON.parse(out) as {
    readonly results: readonly { readonly place: string; readonly caughtBy: string | null }[];
    readonly percent: number;
  };
  assert.equal(code, 0);
  const caught = results.filter(({ caughtBy }) => caughtBy !== null);
  assert.equal(percent, 100 * caught.length / results.length);
  assert.ok(caught.length >= 4, `${caught.length} were noticed`);
  assert.ok(caught.some(({ caughtBy }) => /^(clocks|versions): /.test(caughtBy ?? "")));
  for (const { place } of results) assert.match(place, /^lib\/dynamo\/versions\/\w+\.ts:\d+$/);
});

Deno.test("mutate: a folder without code is refused", async () => {
  for (const below of ["lib/none", "docs"]) {
    const { code, err } = await mutate("--below", below);
    assert.equal(code, 2);
    assert.match(err, new RegExp(`--below must .*'${below}'`));
  }
});
