/**
 * Turns a page of the dashboard into a file of a static site. The site may lie below any path, so all
 * links become relative. A page `/learn/siblings` becomes `learn/siblings/index.html`.
 */

/** Like the dashboard's policy. `frame-ancestors` does not work in a `meta` element. */
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; " +
  "img-src 'self' data:; base-uri 'none'; form-action 'none'";

/** Links that scripts make later are absolute: this makes them relative to the site when clicked. */
const LINKS = `const root = new URL(document.documentElement.dataset.root, location.href);
addEventListener("click", (event) => {
  const link = event.target instanceof Element ? event.target.closest("a[href^='/']") : null;
  if (link === null || event.defaultPrevented) return;
  event.preventDefault();
  const path = link.getAttribute("href").slice(1);
  location.href = new URL(/\\.\\w+$/.test(path) ? path : path + "/", root);
});
`;

/** What starts processes has no place on a static site, nor has what only a server can answer. */
const STYLES = `form[action="/clusters"] {
  display: none !important;
}
@media (scripting: none) {
  .run-form {
    display: none !important;
  }
}
`;

/**
 * The page at `path`, with relative links. Entries of the navigation that lead to no page of the site
 * are left out.
 */
export function relativePage(html: string, path: string, pages: readonly string[]): string {
  const depth = path.split("/").filter((part) => part !== "").length;
  const root = depth === 0 ? "./" : "../".repeat(depth);
  const linked = (href: string) => {
    const [place = "", fragment] = href.split("#");
    const isFile = /\.\w+$/.test(place);
    const target = place === "/" ? "" : place.slice(1) + (isFile ? "" : "/");
    return root + target + (fragment === undefined ? "" : `#${fragment}`);
  };
  const isKept = (href: string) => pages.includes(href);
  return html
    .replace(
      /<li><a href="(\/[^"]*)"[^>]*>[^<]*<\/a><\/li>/g,
      (item, href) => isKept(href) ? item : "",
    )
    .replace('<html lang="en">', `<html lang="en" data-root="${root}">`)
    .replace("<head>", `<head><meta http-equiv="Content-Security-Policy" content="${POLICY}">`)
    .replace(
      "</head>",
      `<link rel="stylesheet" href="${root}site.css"><script type="module" src="${root}site.js"></script></head>`,
    )
    .replace(/ (href|src)="(\/[^"]*)"/g, (_, name, href) => ` ${name}="${linked(href)}"`)
    .replaceAll('"/assets/', `"${root}assets/`);
}

/** A browser asks for `/favicon.ico` if a page names no icon, and that lies outside the site. */
const iconLink = (root: string) => `<link rel="icon" href="${root}icon.svg" type="image/svg+xml">`;

/** A report as the page `reports/NAME/index.html`. */
export function reportInSite(html: string): string {
  return html.replace("</title>", `</title>${iconLink("../../")}`);
}

/** The site's own files, and the list of its reports if there are any. */
export function siteFiles(reports: readonly string[]): Readonly<Record<string, string>> {
  const list = reports.toSorted().map((name) => `<li><a href="${name}/">${name}</a></li>`).join(
    "\n",
  );
  const files = { "site.js": LINKS, "site.css": STYLES };
  if (reports.length === 0) return files;
  return {
    ...files,
    "reports/index.html": `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Experiments · Dynamo Simulator</title>
${iconLink("../")}
<h1>Experiments</h1>
<ul>
${list}
</ul>
<p><a href="../">Lessons</a></p>
</html>
`,
  };
}
