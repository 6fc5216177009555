/**
 * Tests that the programs in docs/http-api.md work as printed, also those of the last release. This
 * needs Node.js, npm, and Python with requests. `commands_long_test.ts` runs the page's curl commands.
 */
import assert from "node:assert/strict";
import { inDirectory, start } from "../../nodes/process/node_under_test.ts";
import { editions } from "../released/manual.ts";
import { runProgram } from "../support/programs.ts";
import { call, get, put } from "../support/rest_calls.ts";

const INSTALL = ["install", "--prefix=.", "--no-audit", "--ignore-scripts", "axios@1.23.0"];
const RUNNERS = { js: ["node", "--input-type=module", "--eval"], python: ["python3", "-c"] };
/** A value whose quotes make its JSON so much longer that the API returns it as `valueBase64`. */
const QUOTED = `ü${'"'.repeat(1_000)}`;

for (const language of Object.keys(RUNNERS)) {
  const isProgram = (block) => block.language === language;
  const pages = (await editions(isProgram)).filter(({ path }) => path === "docs/http-api.md");
  assert.equal(pages[0]?.name, "docs/http-api.md", `the page has a program in ${language}`);
  for (const { name, blocks } of pages) {
    inDirectory.test(
      `docs: the ${language} of ${name} adds to a cart in every state`,
      (cwd) => addsToCart(cwd, blocks.find(isProgram)),
    );
  }
}

async function addsToCart(cwd, block) {
  const { language } = block;
  const [program, ...flags] = RUNNERS[language];
  const run = async (name: string, args: string[], env = {}) => {
    const { code, err } = await runProgram(name, args, { cwd, env });
    assert.equal(code, 0, err);
  };
  if (language === "js") await run("npm", INSTALL);
  const node = await start(cwd, ["--port", "0"]);
  const { url } = node.ready;
  const add = async () => {
    const code = block.code.replace("http://127.0.0.1:9101", url);
    await run(program, [...flags, code], { no_proxy: "*" });
    const { status, text } = await get(url, "cart");
    assert.equal(status, 200, text);
    return JSON.parse(text).sort();
  };
  try {
    assert.deepEqual(await add(), ["tea"], "an absent key");
    for (const item of ["a pint of milk", QUOTED]) await put(url, "cart", JSON.stringify([item]));
    assert.match((await get(url, "cart")).text, /^(?=.*"value":)(?=.*"valueBase64":)/);
    assert.deepEqual(await add(), ["a pint of milk", "tea", QUOTED], "siblings");
    assert.deepEqual(await add(), ["a pint of milk", "tea", QUOTED], "one value");
    await call(`${url}/kv/cart`, { method: "DELETE" });
    assert.deepEqual(await add(), ["tea"], "a deleted key");
  } finally {
    await node.end("SIGKILL");
  }
}
