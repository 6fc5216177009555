/**
 * The worker thread in which a student's file runs. It only receives arguments and sends back
 * results.
 */
import { Channel } from "./channel.ts";

function reply(channel: Channel, compute: () => unknown): void {
  try {
    const result = compute();
    // An iterator, such as `map.values()`, becomes an array, as it cannot be copied to another
    // thread.
    channel.send({ result: result instanceof Iterator ? [...result] : result });
  } catch (error) {
    channel.send({ thrown: `${error}` });
  }
}

/**
 * Parses the arguments of a call, so that equal versions in two lists are the same object. That is
 * so in the store too, and lets a student unite the lists with a `Set`.
 */
function argumentsIn(json: string): unknown[] {
  const objects = new Map<string, unknown>();
  const shared = (each: unknown) => objects.getOrInsert(JSON.stringify(each), each);
  return (JSON.parse(json) as unknown[]).map((arg) => Array.isArray(arg) ? arg.map(shared) : arg);
}

const moduleOf = (source: string) => `data:text/javascript,${encodeURIComponent(source)}`;

/**
 * Imports the student's file behind a module that revokes the permissions to read and import. Deno
 * reads all imported files before it runs any, so the file's own imports work, but its code runs
 * without permissions.
 */
async function load(url: string): Promise<Record<string, unknown>> {
  const revoke = moduleOf(
    'for (const name of ["read", "import"]) Deno.permissions.revokeSync({ name });',
  );
  const [first, second] = [revoke, url].map((each) => JSON.stringify(each));
  return (await import(moduleOf(`import ${first}; export * as file from ${second};`))).file;
}

self.onmessage = async ({ data }: MessageEvent<SharedArrayBuffer>) => {
  const channel = new Channel("student", data);
  Deno.exit = () => {
    throw new Error("an exercise must not call exit");
  };
  // `Deno.openKv` and `caches` are removed, as they write to Deno's own folders without needing a
  // permission.
  Reflect.deleteProperty(Deno, "openKv");
  Reflect.deleteProperty(self, "caches");
  let file: Record<string, unknown>;
  try {
    file = await load(channel.read() as string);
  } catch (error) {
    return channel.send({ thrown: error instanceof Error ? error.message : `${error}` });
  }
  reply(channel, () => Object.keys(file).filter((name) => typeof file[name] === "function"));
  while (true) {
    if (!channel.wait(Infinity)) continue;
    const [name, json] = channel.read() as [string, string];
    reply(channel, () => (file[name] as (...args: unknown[]) => unknown)(...argumentsIn(json)));
  }
};
