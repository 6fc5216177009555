/**
 * Turns a page of the dashboard into a file of a static site. The site may lie below any path, so all
 * links become relative. A page `/learn/siblings` becomes `learn/siblings/index.html`.
 */
import escapeHtml from "escape-html";

/**
 * The Content Security Policy of the static site. It is like the dashboard's, but without
 * `frame-ancestors`, which does not work in a `meta` element.
 */
const POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; " +
  "img-src 'self' data:; base-uri 'none'; form-action 'none'";

/**
 * Matches a link that begins with a slash. The first group is the path after that slash, and the
 * second is the query and fragment.
 */
const LINK = /^\/(?!\/)([^?#]*)(.*)$/s;
const FILE_OR_ROOT = /^$|\.\w+$/;

const FROM_FILE =
  "This page was opened from a file, so the browser does not run its simulations. " +
  "Put the site on a file host, or run this in its folder and open the address shown: " +
  "npx --yes serve .";

/**
 * The script that makes links relative in the browser. Links that other scripts add later are
 * absolute, so it rewrites them as they appear, and they also work in a new tab. It is a classic
 * script, because browsers load no modules from `file:` URLs.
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

/**
 * Styles that hide the forms which need a server: the one that starts a cluster, and without
 * JavaScript those that run an experiment.
 */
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
 * Returns the HTML of the page at `path` with relative links, and without the navigation entries
 * whose pages the site lacks.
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

/**
 * Returns the link to the site's icon. Without it a browser would ask for `/favicon.ico`, which may
 * lie outside the site.
 */
const iconLink = (root: string) => `<link rel="icon" href="${root}icon.svg" type="image/svg+xml">`;

/** Adapts an experiment's report for its place in the site, `reports/NAME/index.html`. */
export function reportInSite(html: string): string {
  return html.replace("</title>", `</title>${iconLink("../../")}`);
}

/**
 * Returns the site's extra files by path: its script, its styles, and an index of the reports if
 * there are any.
 */
export function siteFiles(reports: readonly string[]): Readonly<Record<string, string>> {
  const itemOf = (name: string): string =>
    `<li><a href="${encodeURIComponent(name)}/">${escapeHtml(name)}</a></li>`;
  const list = reports.toSorted().map(itemOf).join("\n");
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
