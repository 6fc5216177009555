/** The client takes only types from `lib/node_api`, so its users load no schema library. */
import { equal, ok } from "node:assert/strict";

async function hasZod(path: string): Promise<boolean> {
  const entrypoints = [new URL(path, import.meta.url).href];
  const { outputFiles: [bundle] = [] } = await Deno.bundle({ entrypoints, write: false });
  ok(bundle !== undefined, `${path} cannot be bundled`);
  return bundle.text().includes("__zod_globalRegistry");
}

Deno.test("the client and the table of routes load no zod, unlike the schemas", async () => {
  equal(await hasZod("./mod.ts"), false);
  equal(await hasZod("../node_api/routes.ts"), false);
  equal(await hasZod("../node_api/schemas.ts"), true);
});
