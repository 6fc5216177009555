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
  // Embed the pictures as data URLs, so that the page is a single file on a static site too.
  walkTokens(token) {
    if (token.type !== "image") return;
    token.href = `data:image/png;base64,${read(token.href).toString("base64")}`;
  },
  renderer: {
    // The dashboard does not serve the other pages of the manual, so a link to one shows its file
    // name.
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

/** Returns the HTML of one of the {@link MANUAL_PAGES}. */
export function manualPage(name: string): string {
  return markdown.parse(read(`${name}.md`).toString(), { async: false });
}
