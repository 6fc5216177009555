/** A program that was written against the exports of a release compiles, and finds all of them. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";
import { withDirectory } from "./live_cluster.ts";
import { FIXTURES, releases } from "./survey/released_names.ts";
import { installExports, runIn, RUNTIMES } from "./user_project.ts";

const OPTIONS: ts.CompilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  noEmit: true,
  types: [],
  skipDefaultLibCheck: true,
  module: ts.ModuleKind.NodeNext,
};

/**
 * `Public` drops private members, with which no two classes are compatible. It also turns methods into
 * functions, because TypeScript lets the parameters of a method become narrower.
 */
const HELPERS = `
  type Public<T> = {
    [K in keyof T]: T[K] extends (...args: infer A) => infer R ? (...args: A) => R : T[K];
  };
  type Usable<T> = T extends new (...args: infer A) => infer I ? new (...args: A) => Public<I> : T;
  type Fields<T> = T extends unknown ? keyof T : never;
  declare function some<T>(): T;`;

/**
 * Today's functions and classes can stand in for the released ones: they take all that those took, and
 * return nothing else. A type keeps its fields.
 */
function comparison(released: string, entry: string, exported: readonly ts.Symbol[]): string {
  const lines = exported.map((symbol) => {
    const { name } = symbol;
    if (isValue(symbol)) return `const ${name}: Usable<typeof old.${name}> = now.${name};`;
    const declaration = symbol.declarations?.[0] as ts.InterfaceDeclaration;
    const given = declaration.typeParameters?.map(() => "string");
    const type = given === undefined ? name : `${name}<${given}>`;
    return `const ${name}: Fields<now.${type}> = some<Fields<old.${type}>>();`;
  });
  return `import type * as old from "${released}";
    import * as now from "dynamo-simulator/${entry}";
    ${HELPERS}\n${lines.join("\n")}`;
}

const isValue = ({ flags }: ts.Symbol): boolean => (flags & ts.SymbolFlags.Value) !== 0;

function exportsOf(file: string): ts.Symbol[] {
  const program = ts.createProgram([file], OPTIONS);
  const checker = program.getTypeChecker();
  const module = checker.getSymbolAtLocation(program.getSourceFile(file) as ts.SourceFile);
  return checker.getExportsOfModule(module as ts.Symbol).map((each) =>
    checker.getAliasedSymbol(each)
  );
}

async function assertKept(project: string, release: string, entry: string): Promise<void> {
  const exported = exportsOf(join(project, release, `${entry}.d.mts`));
  const file = join(project, "comparison.ts");
  await Deno.writeTextFile(file, comparison(`./${release}/${entry}.mjs`, entry, exported));
  const errors = ts.getPreEmitDiagnostics(ts.createProgram([file], OPTIONS))
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"));
  assert.deepEqual(errors, []);

  const values = exported.filter(isValue).map(({ name }) => name);
  assert.notDeepEqual(values, []);
  for (const runtime of RUNTIMES) {
    const code = `import * as all from "dynamo-simulator/${entry}";
      console.log(Object.keys(all).join("\\n"));`;
    const found = await runIn(project, runtime, code);
    assert.deepEqual(values.filter((name) => !found.includes(name)), [], runtime);
  }
}

Deno.test("the package has the released exports, with compatible types", (t) =>
  withDirectory(async (project) => {
    await installExports(project);
    const typed = releases().filter((release) => existsSync(join(FIXTURES, release, "types")));
    assert.notDeepEqual(typed, []);
    for (const release of typed) {
      const types = join(FIXTURES, release, "types");
      const files = [...Deno.readDirSync(types)].map(({ name }) => name.replace(/\.txt$/, ""));
      await Deno.mkdir(join(project, release));
      for (const file of files) {
        await Deno.copyFile(join(types, `${file}.txt`), join(project, release, file));
      }
      for (const entry of files.flatMap((file) => /^.*(?=\.d\.mts$)/.exec(file) ?? [])) {
        await t.step(`${release}: ${entry}`, () => assertKept(project, release, entry));
      }
    }
  }));
