/** Tests secret files in the forms that people save them, as a node and the commands read them. */
import { deepEqual, equal, match, ok, throws } from "node:assert/strict";
import { Buffer } from "node:buffer";
import { readCredential } from "../../cluster/client/credentials.ts";
import { withDirectory } from "../../tests/support/live_cluster.ts";
import { readFlags } from "../config/flags.ts";
import { readCredentials } from "../process/credentials.ts";
import { readSecret, secretsIn, validateSecrets, warningAbout } from "./secret.ts";

const SECRET = "0123456789abcdef";

Deno.test("all readers find the secret behind an encoding, comments and line ends", () =>
  withDirectory(async (directory) => {
    const file = `${directory}/secret`;
    const saved = [
      Buffer.from(`\uFEFF${SECRET}\r\n`, "utf16le"),
      Buffer.from(`\uFEFF${SECRET}\r\n`, "utf16le").swap16(),
      Buffer.from(SECRET, "utf16le"),
      Buffer.from(`\uFEFF# the shop's secret\r\n\r\n${SECRET}\r\n#old\r\n`),
      Buffer.from(`# für alle\r${SECRET}\r`, "latin1"),
    ];
    for (const bytes of saved) {
      await Deno.writeFile(file, bytes);
      const { secret, secondSecret } = readCredentials(readFlags(["--secret-file", file]));
      deepEqual([secret, secondSecret], [SECRET, null]);
      deepEqual([readCredential("secret", file), await readSecret(file)], [SECRET, SECRET]);
    }
    await Deno.writeTextFile(file, `${SECRET}\nab\n`);
    throws(() => readCredential("secret", file), /second line .* If one secret was wrapped/);
  }));

Deno.test("a text that cannot be read in one way is refused with the cause, and is not shown", () => {
  const causes = [
    [`${SECRET}\nab==`, /second line is read as a second secret.*wrapped/],
    [`${SECRET}\n${SECRET}\n${SECRET}`, /it has 3\. If one secret was wrapped/],
    [`${SECRET} # production`, /a comment needs a line of its own/],
    ["# put the secret here", /nothing but a comment/],
    [`#----------\n# the secret\n${SECRET}`, /could be a comment or a secret/],
  ] as const;
  for (const [text, cause] of causes) {
    match(validateSecrets(text) ?? "", cause);
    ok(!validateSecrets(text)?.includes(SECRET));
  }
});

Deno.test("valid lines stay the secrets that they are, with a warning if they look like a slip", () => {
  const warnings = [
    [[`#${SECRET}`], null],
    [[SECRET, SECRET.toUpperCase()], null],
    [["#production", SECRET], /begins with # is read as a secret/],
    [[SECRET.repeat(4), SECRET], /two secrets.*wrapped/],
    [[`"${SECRET}"`], /quotes/],
    [[`DYNAMO_SECRET=${SECRET}`], /variable's name/],
  ] as const;
  for (const [lines, warning] of warnings) {
    const text = lines.join("\n");
    deepEqual([validateSecrets(text), secretsIn(text)], [null, lines]);
    if (warning === null) equal(warningAbout(lines), null);
    else match(warningAbout(lines) ?? "", warning);
  }
});
