/** Surveys the exports that users import: their names, and the members of their types. */
import type { Checkout } from "./checkout.ts";
import type { Names } from "./names.ts";

const CLIENT = "lib/client/client.ts";

/** A part of the output of `deno doc --json`. */
interface Documented {
  readonly name: string;
  readonly accessibility?: string;
  readonly declarations: readonly { readonly declarationKind: string; readonly def?: Definition }[];
}

interface Definition {
  readonly extends?: unknown;
}

export async function surveyExports(checkout: Checkout, names: Names): Promise<void> {
  if (checkout.has("package.json")) {
    const { bin, exports } = JSON.parse(
      await Deno.readTextFile(`${checkout.project}/package.json`),
    );
    for (const name of Object.keys(bin ?? {})) names.add(`package bin ${name}`);
    for (const name of Object.keys(exports ?? {})) names.add(`package export ${name}`);
  }
  const { exports = {} } = JSON.parse(await Deno.readTextFile(`${checkout.project}/deno.json`));
  const entries: Record<string, string> = typeof exports === "string" ? { ".": exports } : exports;
  for (const [entry, path] of Object.entries({ ...entries, [CLIENT]: CLIENT })) {
    names.add(`export ${entry}`);
    // `main.ts` is the dashboard's program, and exports nothing.
    if (path === "./main.ts") continue;
    const { code, out, err } = await checkout.deno(["doc", "--json", "--private", path]);
    if (code !== 0) throw new Error(`Cannot list the exports of ${path}: ${err}`);
    const { nodes }: { nodes: Record<string, { symbols: Documented[] }> } = JSON.parse(out);
    const symbols = Object.values(nodes).flatMap((module) => module.symbols);
    for (const { name, declarations } of symbols) {
      if (!declarations.some(({ declarationKind }) => declarationKind === "export")) continue;
      names.add(`export ${entry} ${name}`);
      for (const member of membersOf(name, symbols)) {
        names.add(`export ${entry} ${name} .${member}`);
      }
    }
  }
}

/** Returns the members of a class, an interface or a union, including inherited members. */
function membersOf(name: string, symbols: readonly Documented[]): string[] {
  const declarations = symbols.find((symbol) => symbol.name === name)?.declarations ?? [];
  return declarations.flatMap(({ def }) => {
    const parents = Array.isArray(def?.extends) ? def.extends as { repr: string }[] : [];
    return [...membersIn(def), ...parents.flatMap(({ repr }) => membersOf(repr, symbols))];
  });
}

function membersIn(value: unknown): string[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    key === "properties" || key === "methods"
      ? (inner as Documented[])
        .filter(({ name, accessibility }) => accessibility !== "private" && !name.startsWith("#"))
        .map(({ name }) => name)
      : membersIn(inner)
  );
}
