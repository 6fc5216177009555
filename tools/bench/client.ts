/**
 * Measures the client library in Node.js, beside that of another checkout and beside `node:http`:
 *
 *     deno run -A --cached-only tools/bench/client.ts OTHER_CHECKOUT
 *
 * Each library calls three nodes of its own checkout. `client_turns.ts` is the part that Node.js runs.
 */
import { join } from "node:path";
import { bundledNode, checkoutsOf, launcherModule } from "./checkouts.ts";

type Launcher = typeof import("../../cluster/launcher/launcher.ts");

async function run(program: string, args: string[], cwd: string): Promise<void> {
  const { success } = await new Deno.Command(program, { args, cwd }).spawn().status;
  if (!success) throw new Error(`${program} ${args[0]} has failed`);
}

if (import.meta.main) {
  if (Deno.args.length !== 1) throw new Error("Name the directory of the other checkout");
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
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
    const cluster = made.adopt(await launchCluster({ nodes: 3, port: 0 }), (each) => each.close());
    const library = await bundle(checkout, "nodes/client/mod.ts", `client-${i}.mjs`);
    sides.push({ library, nodes: cluster.nodes.map(({ url }) => url) });
  }
  const turns = await bundle(checkouts[0] as string, "tools/bench/client_turns.ts", "turns.mjs");
  await run("node", [turns, JSON.stringify(sides)], folder);
}
