/**
 * Tests that a program written against a release's exports still compiles, and finds all of them.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import ts from "typescript";
import { programOf } from "../package/typescript_program.ts";
import { installExports, runIn, RUNTIMES } from "../package/user_project.ts";
import { withDirectory } from "../support/live_cluster.ts";
import { FIXTURES } from "../survey/released_names.ts";
import { shareOf, type Suite } from "./released.ts";
import { releasesWith } from "./released_fixtures.ts";

const CLIENT = "dynamo-simulator/client";
const OPTIONS: ts.CompilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noEmit: true,
  types: [],
  skipDefaultLibCheck: true,
  module: ts.ModuleKind.NodeNext,
};

/**
 * Helper types for comparing releases. `Public` drops private members, which make any two classes
 * incompatible. It also turns methods into function properties, because TypeScript lets a method's
 * parameters become narrower.
 */
const HELPERS = `
  type Public<T> = {
    [K in keyof T]: T[K] extends (...args: infer A) => infer R ? (...args: A) => R : T[K];
  };
  type Usable<T> = T extends new (...args: infer A) => infer I ? new (...args: A) => Public<I> : T;
  type Fields<T> = T extends unknown ? keyof T : never;
  declare function some<T>(): T;`;

/**
 * Returns a module that compiles only if the current functions and classes can replace the released
 * ones: they accept all that those accepted, and return nothing else. Each type must keep its
 * fields.
 */
function comparison(released: string, entry: string, exported: readonly ts.Symbol[]): string {
  const lines = exported.map((symbol) => {
    const { name } = symbol;
    if (isValue(symbol)) return `const ${name}: Usable<typeof old.${name}> = now.${name};`;
    const declaration = symbol.declarations?.[0] as ts.InterfaceDeclaration;
    const given = declaration.typeParameters?.map((each) => each.constraint ? "never" : "string");
    const type = given === undefined ? name : `${name}<${given}>`;
    return `const ${name}: Fields<now.${type}> = some<Fields<old.${type}>>();`;
  });
  return `import type * as old from "${released}";
    import * as now from "dynamo-simulator/${entry}";
    ${HELPERS}\n${lines.join("\n")}`;
}

const isValue = ({ flags }: ts.Symbol): boolean => (flags & ts.SymbolFlags.Value) !== 0;

function exportsOf(file: string): ts.Symbol[] {
  const program = programOf([file], OPTIONS);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(file) as ts.SourceFile);
  return checker.getExportsOfModule(module as ts.Symbol).map((each) =>
    checker.getAliasedSymbol(each)
  );
}

/** Compiles the modules in the project, and returns the errors of each. */
function errorsOf(project: string, modules: readonly string[]): string[][] {
  const files = modules.map((_, i) => join(project, `module${i}.ts`));
  for (const [i, file] of files.entries()) Deno.writeTextFileSync(file, modules[i]);
  const all = ts.getPreEmitDiagnostics(programOf(files, OPTIONS));
  // An error in the declarations counts for every module.
  const concerns = (file: string, at = "") => at === file || !files.includes(at);
  return files.map((file) =>
    all.filter((each) => concerns(file, each.file?.fileName)).map(({ code, messageText }) =>
      `TS${code}: ${ts.flattenDiagnosticMessageText(messageText, "\n")}`
    )
  );
}

const BY_HAND = `resolve([{ value: new Uint8Array(), contentType: "text/plain" }]);`;
const OPTION = `const resolve: NonNullable<client.ClientOptions["resolve"]> =`;

/**
 * Checks two released uses of the `resolve` option. In 0.2.0 a program could call its own `resolve`
 * with plain siblings, and in 0.3.0 `resolve` could use `text` and `json`. No type allows both, as
 * the call would then throw. So the first program must name the type `Resolver`, as
 * `docs/upgrading.md` says.
 */
function assertResolvers(project: string): void {
  const programs = [
    `${OPTION} (siblings) => siblings[0]; ${BY_HAND}`,
    `${OPTION} (siblings) => siblings.flatMap((each) => each.json<string[]>()).join();`,
    `const resolve: client.Resolver = (siblings) => siblings[0]; ${BY_HAND}
    new client.DynamoClient({ nodes: [], resolve }).get("key", { resolve });`,
  ];
  const codesWith = (from: string) =>
    errorsOf(project, programs.map((code) => `import * as client from "${from}"; ${code}`))
      .map((errors) => errors.map((error) => error.split(":")[0]).join());
  assert.deepEqual(codesWith("./e82594cd/client.mjs"), ["", "TS2339", ""]);
  assert.deepEqual(codesWith("./650abf37/client.mjs"), ["TS2739", "", ""]);
  assert.deepEqual(codesWith(CLIENT), ["TS2739", "", ""]);
}

async function assertKept(project: string, release: string, entry: string): Promise<void> {
  const exported = exportsOf(join(project, release, `${entry}.d.mts`));
  const code = comparison(`./${release}/${entry}.mjs`, entry, exported);
  assert.deepEqual(errorsOf(project, [code]), [[]]);

  const values = exported.filter(isValue).map(({ name }) => name);
  // Only the entry `globals` exports no values, because it just replaces globals.
  assert.equal(values.length === 0, entry === "globals");
  for (const runtime of RUNTIMES) {
    const code = `import * as all from "dynamo-simulator/${entry}";
      console.log(Object.keys(all).join("\\n"));`;
    const found = await runIn(project, runtime, code);
    assert.deepEqual(values.filter((name) => !found.includes(name)), [], runtime);
  }
}

export function testExports(suite: Suite): void {
  Deno.test("the package has the released exports, with compatible types", (t) =>
    withDirectory(async (project) => {
      await installExports(project);
      const typed = releasesWith("types");
      for (const release of typed) {
        const types = join(FIXTURES, release, "types");
        const files = [...Deno.readDirSync(types)].map(({ name }) => name.replace(/\.txt$/, ""));
        await Deno.mkdir(join(project, release));
        for (const file of files) {
          const text = await Deno.readTextFile(join(types, `${file}.txt`));
          // The released simulation's types are linked to the current client class, because two
          // classes with private members never match. The step for `client` compares that class with
          // the released one.
          const linked = text.replace(/(?<=^import .* from )"\.\/client\.cjs"/m, `"${CLIENT}"`);
          await Deno.writeTextFile(join(project, release, file), linked);
        }
        // The types of all releases are copied, because `assertResolvers` needs those of two.
        if (!shareOf(suite, typed).includes(release)) continue;
        for (const entry of files.flatMap((file) => /^.*(?=\.d\.mts$)/.exec(file) ?? [])) {
          await t.step(`${release}: ${entry}`, () => assertKept(project, release, entry));
        }
      }
      if (suite === "long") await t.step("a resolver's type", () => assertResolvers(project));
    }));
}
