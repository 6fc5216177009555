/**
 * Generates one declaration file for a module, with its exports and only the types that they
 * mention. The file exports those types too, so that a user can name whatever a signature uses.
 *
 * TypeScript and Deno write a declaration file for each module. Those files would put the whole
 * simulator into a user's type check, with imports of packages that the user does not have.
 */
import { dirname, resolve } from "node:path";
import * as ts from "typescript/ast";
import { API, ModuleKind, ScriptTarget } from "typescript/async";
import { compilerPath } from "./compiler_path.ts";

/** The statements of the declaration file that TypeScript emits for each module, by its path. */
type Emitted = ReadonlyMap<string, readonly ts.Statement[]>;

/**
 * Another module that has its own declaration file, and the specifier with which to import that
 * file.
 */
interface Neighbour {
  readonly entry: string;
  readonly specifier: string;
}

/**
 * Returns the declaration file for the module `entry`. Whatever `neighbour` exports is imported
 * instead of declared again. Throws if a public type comes from a package, or has the same name as
 * another.
 */
export async function declarationsOf(entry: string, neighbour?: Neighbour): Promise<string> {
  const collector = new Collector(await emit([entry, neighbour?.entry ?? entry]));
  const imports = neighbour === undefined ? [] : [collector.importFrom(neighbour)];
  const names = collector.addExportsOf(entry);
  const exported = names.map((name) => collector.isValue(name) ? name : `type ${name}`);
  return `${[...imports, ...collector.texts()].join("\n")}\nexport { ${exported.join(", ")} };\n`;
}

/** Emits the declarations of the entries, and of all our modules that they import. */
async function emit(entries: readonly string[]): Promise<Emitted> {
  await using api = new API({ tsserverPath: compilerPath() });
  const program = await api.createProgram(entries, {
    target: ScriptTarget.ES2023,
    // Without the second library, a member named `[Symbol.asyncDispose]` would be left out silently.
    lib: ["lib.es2023.full.d.ts", "lib.esnext.disposable.d.ts"],
    module: ModuleKind.Preserve,
    allowImportingTsExtensions: true,
    declaration: true,
    emitDeclarationOnly: true,
    strict: true,
    exactOptionalPropertyTypes: true,
    types: [],
    // `deno check` checks the types, so they need not be checked here.
    noCheck: true,
  });
  const { outputFiles } = await program.emitToString();
  const emitted = new Map<string, readonly ts.Statement[]>();
  for (const [name, { text, sourceFileName = name }] of outputFiles) {
    const { sourceFile } = await api.createSourceFile(name, text);
    emitted.set(resolve(sourceFileName), sourceFile.statements);
  }
  return emitted;
}

class Collector {
  private readonly found = new Map<string, ts.Statement>();
  private imported: readonly string[] = [];

  constructor(private readonly emitted: Emitted) {}

  /**
   * Collects the module's exports. Returns their names, and the names of the types that they
   * mention.
   */
  addExportsOf(path: string): string[] {
    const names = this.statementsOf(path).flatMap(exportedBy);
    for (const name of names) this.add(path, name);
    const types = [...this.found.keys()]
      .filter((name) => !this.isValue(name) && !this.imported.includes(name));
    return [...new Set([...names, ...types])];
  }

  /**
   * Returns the statement that imports the neighbour's exports. Must be called before anything is
   * collected.
   */
  importFrom({ entry, specifier }: Neighbour): string {
    this.imported = this.addExportsOf(entry);
    for (const name of this.found.keys()) {
      if (!this.imported.includes(name)) this.found.delete(name);
    }
    return `import { ${this.imported.join(", ")} } from "${specifier}";`;
  }

  private statementsOf(path: string): readonly ts.Statement[] {
    const statements = this.emitted.get(path);
    if (statements === undefined) {
      throw new Error(`A public type comes from ${path}, which is not ours`);
    }
    return statements;
  }

  /**
   * Collects the declaration that `name` refers to in the module at `path`, and all that it
   * mentions. A global or a type parameter has no such declaration.
   */
  private add(path: string, name: string): void {
    for (const statement of this.statementsOf(path)) {
      const from = originOf(statement, name);
      if (from !== null) return this.add(resolve(dirname(path), from), name);
      if (!declaredBy(statement).includes(name) || this.found.get(name) === statement) continue;
      if (this.found.has(name)) throw new Error(`Two public declarations are named ${name}`);
      this.found.set(name, statement);
      for (const mentioned of mentionedBy(statement)) this.add(path, mentioned);
    }
  }

  isValue(name: string): boolean {
    const statement = this.found.get(name) as ts.Statement;
    return !ts.isInterfaceDeclaration(statement) && !ts.isTypeAliasDeclaration(statement);
  }

  /** Returns the text of each collected declaration, with its doc comment and without `export`. */
  texts(): string[] {
    return [...this.found].flatMap(([name, statement]) => {
      if (this.imported.includes(name)) return [];
      const comment = ts.getJSDocCommentsAndTags(statement).find(ts.isJSDoc)?.getText();
      const code = statement.getText().replace(/^export /, "");
      return comment === undefined ? code : `${comment}\n${code}`;
    });
  }
}

function declaredBy(statement: ts.Statement): string[] {
  const declarations: readonly ts.Node[] = ts.isVariableStatement(statement)
    ? statement.declarationList.declarations
    : [statement];
  return declarations.flatMap((each) => (each as { name?: ts.Node }).name?.getText() ?? []);
}

/** Returns the names between the braces of an import or an export. */
function listedBy(statement: ts.Statement): string[] {
  let list: ts.NamedImportBindings | ts.NamedExportBindings | undefined;
  if (ts.isImportDeclaration(statement)) list = statement.importClause?.namedBindings;
  else if (ts.isExportDeclaration(statement)) list = statement.exportClause;
  if (list === undefined || !("elements" in list)) return [];
  return list.elements.map(({ name }) => name.text);
}

function exportedBy(statement: ts.Statement): string[] {
  if (!statement.getText().startsWith("export ")) return [];
  return [...listedBy(statement), ...declaredBy(statement)];
}

/**
 * Returns the module from which the statement imports or re-exports the name; null if it does
 * neither.
 */
function originOf(statement: ts.Statement, name: string): string | null {
  if (!listedBy(statement).includes(name)) return null;
  const { moduleSpecifier } = statement as ts.ExportDeclaration;
  return moduleSpecifier !== undefined && ts.isStringLiteral(moduleSpecifier)
    ? moduleSpecifier.text
    : null;
}

function mentionedBy(node: ts.Node, names: string[] = []): string[] {
  if (ts.isImportTypeNode(node)) throw new Error(`A public type is inferred: ${node.getText()}`);
  if (ts.isTypeReferenceNode(node)) names.push(node.typeName.getText());
  if (ts.isTypeQueryNode(node)) names.push(node.exprName.getText());
  if (ts.isExpressionWithTypeArguments(node)) names.push(node.expression.getText());
  // The callback must return nothing, because `forEachChild` stops at the first truthy result.
  node.forEachChild((child) => {
    mentionedBy(child, names);
  });
  return names;
}
