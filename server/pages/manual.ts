/** The pages of the manual that the dashboard shows, from their Markdown files in `docs`. */
import { readFileSync } from "node:fs";
import { Marked } from "marked";
import { IS_PACKAGE, ownPath } from "../../nodes/system/installation.ts";

export const MANUAL_PAGES: Readonly<Record<string, string>> = {
  concepts: "Concepts",
  glossary: "Glossary",
};

function read(file: string) {
  return readFileSync(ownPath(`${IS_PACKAGE ? "../" : ""}docs/${file}`));
}

const markdown = new Marked({
  // Pictures are part of the page, so that it is one file on a static site too.
  walkTokens(token) {
    if (token.type !== "image") return;
    token.href = `data:image/png;base64,${read(token.href).toString("base64")}`;
  },
  renderer: {
    // The rest of the manual has no address here, so its file is named.
    link({ href, tokens }) {
      const text = this.parser.parseInline(tokens);
      const [, name] = /^([\w-]+)\.md/.exec(href) ?? [];
      if (name === undefined) return false;
      return Object.hasOwn(MANUAL_PAGES, name)
        ? `<a href="/docs/${name}">${text}</a>`
        : `${text} (<code>docs/${name}.md</code>)`;
    },
  },
});

/** The HTML of one of {@link MANUAL_PAGES}. */
export function manualPage(name: string): string {
  return markdown.parse(read(`${name}.md`).toString(), { async: false });
}
