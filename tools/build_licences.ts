/** Collects the licences of the libraries, styles and fonts that the package's bundles contain. */
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import packageJson from "../package.json" with { type: "json" };

interface Manifest {
  readonly name?: string;
  readonly version?: string;
  readonly license?: string;
  readonly author?: string | { readonly name: string };
}

const LICENCE_FILE = /^(licen[cs]e|copying|notice)/i;

/**
 * Returns one text with the licence of each npm package that contains one of these files. Packages
 * with the same licence text share a section.
 */
export async function licencesOf(files: readonly string[]): Promise<string> {
  const packagesByText = new Map<string, Set<string>>();
  for (const folder of new Set(files.map(dirname))) {
    const { root, manifest } = await packageAround(folder);
    const { name, version, license = "see below" } = manifest;
    if (name === packageJson.name) continue;
    packagesByText.getOrInsert(await textOf(root, manifest), new Set())
      .add(`${name} ${version} (${license})`);
  }
  const sections = [...packagesByText]
    .map(([text, packages]) => `${[...packages].sort().join("\n")}\n\n${text}`);
  return ["The files in this folder contain the following software.", ...sections.sort()]
    .join(`\n\n${"-".repeat(80)}\n`) + "\n";
}

async function packageAround(folder: string): Promise<{ root: string; manifest: Manifest }> {
  const path = join(folder, "package.json");
  const manifest: Manifest = existsSync(path) ? JSON.parse(await Deno.readTextFile(path)) : {};
  // A subfolder of a package may have a package.json too. In Deno's cache, the package's root is
  // the folder named after its version.
  if (manifest.name === packageJson.name || basename(folder) === manifest.version) {
    return { root: folder, manifest };
  }
  if (dirname(folder) === folder) throw new Error("A bundled file belongs to no package");
  return await packageAround(dirname(folder));
}

async function licenceFilesIn(folder: string): Promise<string[]> {
  return (await Array.fromAsync(Deno.readDir(folder)))
    .filter(({ name, isFile }) => isFile && LICENCE_FILE.test(name))
    .map(({ name }) => join(folder, name)).sort();
}

async function textOf(root: string, { author }: Manifest): Promise<string> {
  const files = await licenceFilesIn(root);
  const texts = await Promise.all(files.map((file) => Deno.readTextFile(file)));
  const by = typeof author === "object" ? author.name : author ?? "its authors";
  return texts.length > 0 ? texts.join("\n").trim() : `By ${by}. It has no licence file.`;
}
