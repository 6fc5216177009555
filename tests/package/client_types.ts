/**
 * Programs that a user's TypeScript compiler must accept or reject, and a program that imports
 * every exported type.
 */
import assert from "node:assert/strict";
import { join } from "node:path";

const CLIENTS = `import { DynamoClient, resolveSet as resolve } from "dynamo-simulator/client";
  import type { ClientOptions, GetOptions, GetResult, StoredValue } from "dynamo-simulator/client";
  const nodes = ["a"];
  const plain = new DynamoClient({ nodes });
  let client = new DynamoClient({ nodes, resolve: ([first]) => first.text() });`;

/** Uses of the client that compile with the last release, and so must keep compiling. */
export const RELEASED_USES = `${CLIENTS}
  const read = await client.get("k");
  if (read.outcome === "ok" && read.found === "siblings") read.siblings[0].text();
  class Logged extends DynamoClient {
    override get(key: string, options?: GetOptions): Promise<GetResult<StoredValue>> {
      return super.get(key, options);
    }
  }
  for (const each of [client, plain]) await each.get("k", { r: 1 });
  client = plain;
  client = new Logged({ nodes } satisfies ConstructorParameters<typeof DynamoClient>[0]);
  client.get = async (node) => ({ outcome: "ok", found: false, context: null, node });
  client.get = (...args) => plain.get(...args);`;

const READS_JSON = `.then(orThrow).then((read) => read.found ? read.json() : null);`;

export const NARROWED_USES = `${CLIENTS}
  import { CounterWriter, orThrow, type ResolvingClient } from "dynamo-simulator/client";
  import type { Cluster } from "dynamo-simulator/simulation";
  declare const cluster: Cluster, options: ClientOptions, getOptions: GetOptions;
  const named: ResolvingClient = client;
  const general: DynamoClient = named;
  const read = await client.get("k");
  if (read.outcome === "ok") read.found ? read.json() : null;
  named.get("k", { r: 1 })${READS_JSON}
  plain.get("k", { resolve: ([first]) => first.text() })${READS_JSON}
  cluster.client({ resolve }).get("k")${READS_JSON}
  orThrow(await client.put("k", "v")).context;
  orThrow(await client.update("k", () => "v")).rangeLost;
  orThrow(await new CounterWriter(client, "k").read()).value.toFixed();
  // @ts-expect-error There is no resolver.
  cluster.client().get("k")${READS_JSON}
  // @ts-expect-error There may be none.
  new DynamoClient(options).get("k")${READS_JSON}
  // @ts-expect-error The options may turn it off.
  client.get("k", getOptions)${READS_JSON}
  // @ts-expect-error There is no resolver.
  new DynamoClient({ nodes }) satisfies ResolvingClient;
  // @ts-expect-error There is no such option.
  new DynamoClient({ nodes, resolve, ttl: 1 });
  // @ts-expect-error The await is missing.
  orThrow(client.get("k"));`;

/**
 * Returns a program that imports each type from the declarations in `built`. The declarations hold
 * only the types that signatures use.
 */
export function importsOfAllTypes(built: string): string {
  return ["client", "simulation", "testing"].flatMap((entry) => {
    const text = Deno.readTextFileSync(join(built, `${entry}.d.cts`));
    const names = text.match(/(?<=^(?:type|interface|declare class) )\w+/gm);
    assert.ok(names !== null, entry);
    return names.map((name) =>
      `import type { ${name} as ${entry}${name} } from "dynamo-simulator/${entry}";`
    );
  }).join("\n");
}
