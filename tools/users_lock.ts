/**
 * Takes the development packages out of `deno.lock`, where a `deno test` or `deno check` without
 * `--lock=tools/deno.lock` puts them: `deno run -A tools/users_lock.ts`.
 */
import { join } from "node:path";
import { PROJECT } from "./set_up.ts";

interface Lock {
  /** Maps each `npm:name@version` specifier to the version in the package's id. */
  readonly specifiers: Readonly<Record<string, string>>;
  /**
   * The packages by id. A dependency is listed by its id, or by its name alone if that is
   * unambiguous.
   */
  readonly npm: Readonly<
    Record<string, { dependencies?: string[]; optionalDependencies?: string[] }>
  >;
}

export const readJson = (file: string) => JSON.parse(Deno.readTextFileSync(join(PROJECT, file)));

const nameOf = (id: string) => id.slice(0, id.indexOf("@", 1));

/** Returns the lock file reduced to the packages that these targets of an import map need. */
export function lockFor(targets: readonly string[], lock: Lock): Lock {
  const wanted = new Set(
    targets.map((target) => target.replace("npm:/", "npm:").replace(/\/$/, "")),
  );
  const specifiers = Object.entries(lock.specifiers).filter(([each]) => wanted.has(each));
  const needed = new Set(
    specifiers.map(([each, version]) => `${nameOf(each.slice("npm:".length))}@${version}`),
  );
  for (const id of needed) {
    const { dependencies = [], optionalDependencies = [] } = lock.npm[id] ?? {};
    for (const name of [...dependencies, ...optionalDependencies]) {
      needed.add(Object.keys(lock.npm).find((other) => nameOf(other) === name) ?? name);
    }
  }
  const npm = Object.entries(lock.npm).filter(([id]) => needed.has(id));
  return { ...lock, specifiers: Object.fromEntries(specifiers), npm: Object.fromEntries(npm) };
}

/**
 * Returns the content that `deno.lock` should have. It includes fast-check, so that a plain `deno
 * test` of the core does not change the file.
 */
export function usersLock(): Lock {
  const { imports, scopes } = readJson("deno.json");
  const targets = [...Object.values<string>(imports), scopes["./"]["fast-check-unseeded"]];
  return lockFor(targets, readJson("deno.lock"));
}

if (import.meta.main) {
  // Deno writes each list of platforms on one line.
  const text = JSON.stringify(usersLock(), null, 2)
    .replaceAll(/(?<="(?:os|cpu)": \[)[^\]]*/g, (list) => list.trim().replaceAll(/\s+/g, " "));
  Deno.writeTextFileSync(join(PROJECT, "deno.lock"), `${text}\n`);
}
