import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { withDirectory } from "../tests/support/live_cluster.ts";
import { cachedBundles } from "./bundle_cache.ts";

const SOURCES = [
  ...["browser", "components", "contract", "islands", "lib/deep"].map((each) => `${each}/a.ts`),
  ...["deno.json", "deno.lock", "package.json", "server/assets.ts"],
];

Deno.test("pages are bundled again after any change of a source, and only then", () =>
  withDirectory(async (project) => {
    const write = (path: string, text: string) => {
      Deno.mkdirSync(dirname(join(project, path)), { recursive: true });
      Deno.writeTextFileSync(join(project, path), text);
    };
    let made = 0;
    const bundle = () =>
      Promise.resolve(new Map([["a.js", new TextEncoder().encode(`é${++made}`)]]));
    const served = async () =>
      new TextDecoder().decode((await cachedBundles(project, bundle)).get("a.js"));
    for (const path of SOURCES) write(path, "");
    assert.deepEqual([await served(), await served()], ["é1", "é1"]);
    for (const path of [...SOURCES, "lib/new.ts", "tmp/pages.json"]) {
      write(path, "changed");
      const next = `é${made + 1}`;
      assert.deepEqual([await served(), await served()], [next, next], path);
    }
    Deno.removeSync(join(project, "tmp"), { recursive: true });
    write("tmp", "no folder");
    assert.notEqual(await served(), await served());
  }));
