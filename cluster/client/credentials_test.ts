import { deepEqual } from "node:assert/strict";

Deno.test("credentials: the token comes from DYNAMO_KV_TOKEN_FILE, and is only for nodes", async () => {
  const file = await Deno.makeTempFile();
  try {
    await Deno.writeTextFile(file, "a-token-of-tests\n");
    // A process of its own, as tests that run side by side share their variables.
    const code = `import { readAccess } from "${import.meta.resolve("./credentials.ts")}";
      console.log(JSON.stringify(readAccess()));`;
    const env = { DYNAMO_KV_TOKEN_FILE: file };
    const { stdout } = await new Deno.Command(Deno.execPath(), { args: ["eval", code], env })
      .output();
    const access = JSON.parse(new TextDecoder().decode(stdout));
    deepEqual(access, { token: "a-token-of-tests", isTokenForAnyServer: false });
  } finally {
    await Deno.remove(file);
  }
});
