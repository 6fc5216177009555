/** Finds the reports of experiments that a site publishes, and gives each its name in the site. */
import { basename, join, resolve } from "node:path";

export const REPORT = "report.html";

/** The site's list of reports. It lies beside the reports' folders, so no report can have its name. */
const INDEX = "index.html";

/**
 * Returns the HTML of each `report.html` in or below `folder`, by its name. A report has the name of
 * the folder that holds it. If several folders have one name, such as `a/x` and `b/x`, their reports
 * are named after their whole paths, as `a-x` and `b-x`. A name that is already taken gets a number.
 */
export async function reportsBelow(folder: string): Promise<ReadonlyMap<string, string>> {
  const paths = await foldersWithReport(folder, []);
  const ownNameOf = (path: readonly string[]): string => path.at(-1) ?? basename(resolve(folder));
  const byOwnName = Map.groupBy(paths, ownNameOf);
  const keepsOwnName = (path: readonly string[]): boolean =>
    path.length === 0 || byOwnName.get(ownNameOf(path))?.length === 1;
  const reports = new Map<string, string>();
  // Folders that keep their own names come first, so that no name made from a path displaces them.
  for (const path of [...paths.filter(keepsOwnName), ...paths.filter((p) => !keepsOwnName(p))]) {
    const wanted = keepsOwnName(path) ? ownNameOf(path) : path.join("-");
    let name = wanted;
    for (let number = 2; name === INDEX || reports.has(name); number++) {
      name = `${wanted}-${number}`;
    }
    reports.set(name, await Deno.readTextFile(join(folder, ...path, REPORT)));
  }
  return reports;
}

/** Returns the folders in or below `path` that hold a report, each as the names from `root` to it. */
async function foldersWithReport(root: string, path: readonly string[]): Promise<string[][]> {
  const entries = await Array.fromAsync(Deno.readDir(join(root, ...path)));
  const found = entries.some(({ name, isFile }) => isFile && name === REPORT) ? [[...path]] : [];
  const folders = entries.filter(({ isDirectory }) => isDirectory).map(({ name }) => name);
  for (const name of folders.sort()) found.push(...await foldersWithReport(root, [...path, name]));
  return found;
}
