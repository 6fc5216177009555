/**
 * Measures the client library in Node.js:
 *
 *     deno run -A --cached-only tools/bench/client.ts [OTHER_CHECKOUT]
 *
 * It makes two comparisons:
 *
 * - The request rate of a client with `multiplex`, divided by that of a client without it. Both use
 *   the same three nodes, because two clusters differ in speed even if their code is the same. If
 *   another checkout is named, the second client and three nodes of its own come from there.
 * - The CPU time of the library's single calls, divided by that of plain `node:http`.
 *
 * The two sides of a comparison take turns for nine rounds, with values of 100 bytes. The result is
 * the median of the rounds' ratios, with its quartiles. `client_turns.ts` is the part that Node.js
 * runs.
 */
import { join } from "node:path";
import { bundledNode, checkoutsOf, launcherModule } from "./checkouts.ts";

type Launcher = typeof import("../../cluster/launcher/launcher.ts");

async function run(program: string, args: string[], cwd: string): Promise<void> {
  const { success } = await new Deno.Command(program, { args, cwd }).spawn().status;
  if (!success) throw new Error(`${program} ${args[0]} has failed`);
}

if (import.meta.main) {
  if (Deno.args.length > 1) throw new Error("Name at most one other checkout");
  await using cleanUp = new AsyncDisposableStack();
  const folder = cleanUp.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const bundle = async (checkout: string, source: string, name: string): Promise<string> => {
    await run(Deno.execPath(), ["bundle", "--quiet", source, "-o", join(folder, name)], checkout);
    return `./${name}`;
  };
  const checkouts = checkoutsOf(Deno.args);
  const sides = [];
  for (const [i, checkout] of checkouts.entries()) {
    await bundledNode(checkout);
    const { launchCluster }: Launcher = await import(launcherModule(checkout, "launcher.ts"));
    const cluster = cleanUp.adopt(
      await launchCluster({ nodes: 3, port: 0 }),
      (each) => each.close(),
    );
    const library = await bundle(checkout, "nodes/client/mod.ts", `client-${i}.mjs`);
    sides.push({ library, nodes: cluster.nodes.map(({ url }) => url) });
  }
  const turns = await bundle(checkouts[0] as string, "tools/bench/client_turns.ts", "turns.mjs");
  await run("node", [turns, JSON.stringify(sides)], folder);
}
