/** TypeScript's compiler, for tests that compile many small programs. */
import ts from "typescript";

const libraries = new Map<string, ts.SourceFile | undefined>();

/**
 * Creates a TypeScript program. All programs share TypeScript's parsed standard libraries, because
 * parsing them would take most of the time.
 */
export function programOf(files: readonly string[], options: ts.CompilerOptions): ts.Program {
  const host = ts.createCompilerHost(options);
  const getSourceFile: ts.CompilerHost["getSourceFile"] = (file, ...rest) => {
    if (!/\/typescript\/.*\/lib\.[\w.]*d\.ts$/.test(file)) return host.getSourceFile(file, ...rest);
    if (!libraries.has(file)) libraries.set(file, host.getSourceFile(file, ...rest));
    return libraries.get(file);
  };
  return ts.createProgram(files, options, { ...host, getSourceFile });
}
