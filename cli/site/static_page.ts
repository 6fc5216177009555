/**
 * Turns a page of the dashboard into a file of a static site. The site may lie below any path, so all
 * links become relative. A page `/learn/siblings` becomes `learn/siblings/index.html`.
 */

/** Like the dashboard's policy. `frame-ancestors` does not work in a `meta` element. */
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; " +
  "img-src 'self' data:; base-uri 'none'; form-action 'none'";

/** An absolute link: its path without the first slash, and its query and fragment. */
const LINK = /^\/(?!\/)([^?#]*)(.*)$/s;
const FILE_OR_ROOT = /^$|\.\w+$/;

const FROM_FILE =
  "This page was opened from a file, so the browser does not run its simulations. " +
  "Put the site on a file host, or run this in its folder and open the address shown: " +
  "npx --yes serve .";

/**
 * Links that scripts make later are absolute. This script rewrites them as they appear, so that they
 * also work in a new tab. It is no module, because browsers load no modules from files.
 */
const SCRIPT = `{
  const root = new URL(document.documentElement.dataset.root, location.href);
  const relink = () => {
    for (const link of document.querySelectorAll("a[href^='/']:not([href^='//'])")) {
      const [, path, rest] = ${LINK}.exec(link.getAttribute("href"));
      link.setAttribute("href", root + path + (${FILE_OR_ROOT}.test(path) ? "" : "/") + rest);
    }
  };
  const changes = { subtree: true, childList: true, attributeFilter: ["href"] };
  new MutationObserver(relink).observe(document.body, changes);
  relink();
  if (location.protocol === "file:") {
    const notice = document.createElement("p");
    notice.className = "problem";
    notice.setAttribute("role", "alert");
    notice.textContent = ${JSON.stringify(FROM_FILE)};
    document.querySelector("main").prepend(notice);
  }
}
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
    const [, place, rest] = LINK.exec(href) ?? [];
    if (place === undefined) return href;
    return root + place + (FILE_OR_ROOT.test(place) ? "" : "/") + rest;
  };
  const isKept = (href: string) => pages.includes(href);
  return html
    .replace(
      /<li><a href="(\/[^"]*)"[^>]*>[^<]*<\/a><\/li>/g,
      (item, href) => isKept(href) ? item : "",
    )
    .replace('<html lang="en"', `<html lang="en" data-root="${root}"`)
    .replace("<head>", `<head><meta http-equiv="Content-Security-Policy" content="${POLICY}">`)
    .replace(
      "</head>",
      `<link rel="stylesheet" href="${root}site.css"><script defer src="${root}site.js"></script></head>`,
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
  const files = { "site.js": SCRIPT, "site.css": STYLES };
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
<p><a href="../learn/">Lessons</a></p>
</html>
`,
  };
}
