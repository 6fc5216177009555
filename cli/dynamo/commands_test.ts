import { equal } from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { freePorts } from "../../nodes/system/ports.ts";
import { until } from "../../tests/support/until.ts";
import { COMMANDS } from "./commands.ts";

const PROGRAM = fileURLToPath(new URL("../node.ts", import.meta.url));
const ADMIN = fileURLToPath(new URL("../admin.ts", import.meta.url));

Deno.test("the examples in the help of `node` and `admin` create a cluster, and add a node", async () => {
  const cwd = await Deno.makeTempDir();
  const ports = freePorts("127.0.0.1", 4);
  const children: Deno.ChildProcess[] = [];
  try {
    await Deno.writeTextFile(join(cwd, "secret"), "the-secret-of-the-test");
    const [[, founding], [, joining]] = COMMANDS.node.examples;
    const founders = ["n1", "n2", "n3"].map((id) => founding.replace("--id n1", `--id ${id}`));
    const argsOf = (example: string) =>
      example.replace(/910([1-4])/g, (_, number) => `${ports[number - 1]}`).split(" ");
    for (const example of [...founders, joining]) {
      const child = new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", PROGRAM, ...argsOf(example), "--child"],
        cwd,
        stdin: "piped",
        stdout: "null",
        stderr: "null",
      }).spawn();
      children.push(child);
    }
    const args = ["run", "-A", ADMIN, ...argsOf(COMMANDS.admin.examples[0][1])];
    const { code, stderr } = await new Deno.Command(Deno.execPath(), { args, cwd }).output();
    equal(code, 0, new TextDecoder().decode(stderr));
    await until("the fourth node is a member", async () => {
      const answer = await fetch(`http://127.0.0.1:${ports[3]}/status`).catch(() => null);
      return (await answer?.json())?.members?.length === 4;
    });
  } finally {
    await Promise.all(children.map((child) => child.stdin.close()));
    await Promise.all(children.map(({ status }) => status));
    await Deno.remove(cwd, { recursive: true });
  }
});
