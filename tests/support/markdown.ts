/** Reads the project's Markdown files: their blocks of code, their links and their headings. */
import { existsSync } from "node:fs";
import { join, posix, relative } from "node:path";
import { filesBelow, PROJECT } from "./sources.ts";

export interface Page {
  /** The file's path from the project's root, with forward slashes. */
  readonly path: string;
  readonly text: string;
  readonly blocks: readonly Block[];
  /** The page's text outside its code blocks. */
  readonly prose: string;
}

export interface Block {
  readonly language: string;
  /**
   * The words after the language in the block's opening fence, such as `no-run` or `file=merge.ts`.
   */
  readonly marks: readonly string[];
  readonly code: string;
}

const FENCED = /^( *)```(.*)\n([\s\S]*?)^\1```$/gm;

export async function pages(root = PROJECT): Promise<Page[]> {
  const found: Page[] = [];
  for await (const file of filesBelow(root)) {
    if (!file.endsWith(".md")) continue;
    const path = relative(root, file).replaceAll("\\", "/");
    found.push(pageOf(path, await Deno.readTextFile(file)));
  }
  return found.sort((a, b) => a.path.localeCompare(b.path));
}

export function pageOf(path: string, text: string): Page {
  const blocks = [...text.matchAll(FENCED)].map(([, indent = "", info = "", code = ""]) => {
    const [language = "", ...marks] = info.trim().split(/\s+/);
    return { language, marks, code: code.replaceAll(new RegExp(`^${indent}`, "gm"), "") };
  });
  return { path, text, blocks, prose: text.replaceAll(FENCED, "") };
}

/** True if the tests run the block's commands. */
export function isRun({ language, marks }: Block): boolean {
  return language === "sh" && !marks.includes("no-run");
}

/** Returns the targets of the page's links and pictures, whether inline or by reference. */
export function linksOf({ prose }: Page): string[] {
  const links = /\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)|\b(?:src|href)="([^"]+)"/gm;
  return [...prose.replaceAll(/`[^`]*`/g, "").matchAll(links)]
    .map(([, inline, defined, inTag]) => inline ?? defined ?? inTag ?? "");
}

/** Returns the anchors that GitHub generates for the page's headings. */
export function anchorsOf({ prose }: Page): string[] {
  const counts = new Map<string, number>();
  return [...prose.matchAll(/^#+ +(.*)$/gm)].map(([, heading = ""]) => {
    const anchor = heading.replaceAll(/\]\([^)]*\)/g, "").toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, "").replaceAll(" ", "-");
    const earlier = counts.get(anchor) ?? 0;
    counts.set(anchor, earlier + 1);
    return earlier === 0 ? anchor : `${anchor}-${earlier}`;
  });
}

/** Returns the links that lead nowhere. Links to other sites are not checked. */
export function brokenLinks(all: readonly Page[], root = PROJECT): string[] {
  const leadsSomewhere = (from: Page, link: string) => {
    const [file = "", anchor] = decodeURI(link).split("#");
    const path = file === "" ? from.path : posix.join(posix.dirname(from.path), file);
    const target = all.find((page) => page.path === path);
    if (target === undefined) return existsSync(join(root, path));
    return anchor === undefined || anchorsOf(target).includes(anchor);
  };
  return all.flatMap((page) =>
    linksOf(page).filter((link) => !/^[a-z]+:/.test(link) && !leadsSomewhere(page, link))
      .map((link) => `${page.path}: ${link}`)
  );
}
