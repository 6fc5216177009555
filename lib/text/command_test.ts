import assert from "node:assert/strict";
import { commandLine, PACKAGE_HEADER } from "./command.ts";

Deno.test("a command is a task in a clone, and `dynamo` below the package's header", () => {
  assert.equal(commandLine("fuzz --seeds 1"), "deno task fuzz --seeds 1");
  const inPackage = new Function(`${PACKAGE_HEADER}return ${commandLine}`)();
  assert.equal(inPackage("fuzz --seeds 1"), "dynamo fuzz --seeds 1");
});
