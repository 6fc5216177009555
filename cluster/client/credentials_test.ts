import { deepEqual } from "node:assert/strict";

Deno.test("credentials: the token comes from DYNAMO_KV_TOKEN_FILE", async () => {
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(file, "a-token-of-tests\n");
    // The check runs in a child process, as tests that run in parallel share their environment
    // variables.
    const code = `import { readCredential } from "${import.meta.resolve("./credentials.ts")}";
      console.log(JSON.stringify(readCredential("token")));`;
    const env = { DYNAMO_KV_TOKEN_FILE: file };
    const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", code], env })
      .output();
    deepEqual(JSON.parse(new TextDecoder().decode(stdout)), "a-token-of-tests");
  } finally {
    await Deno.remove(file);
  }
});
