/**
 * Responds to errors and unknown URLs: with a page for browsers, and otherwise with a problem
 * document. These responses pass through no middleware, so their headers and indentation are added
 * here.
 */
import { ProblemNote } from "../components/problem_note.tsx";
import { sectionOf } from "../components/site_header.tsx";
import { prefers } from "../lib/node_api/http/accept.ts";
import { indented, isPretty } from "../lib/node_api/http/pretty.ts";
import type { ProblemDocument } from "../lib/node_api/http/answers.ts";
import { ProblemError, problemResponse } from "../nodes/http/problems.ts";
import { define, type RouteContext } from "../server/define.ts";
import { HttpError, page } from "../server/fresh/fresh.ts";
import { WrongMethodError } from "../server/fresh/methods.ts";
import { SECURITY_HEADERS } from "../server/security_headers.ts";

export const handler = define.handlers((ctx) => {
  const problem = problemOf(ctx);
  const allow = ctx.error instanceof WrongMethodError ? { Allow: ctx.error.allow } : {};
  const headers = { ...SECURITY_HEADERS, ...allow };
  if (!wantsPage(ctx)) {
    const response = problemResponse(problem, headers);
    return isPretty(ctx.url.href) ? indented(response) : response;
  }
  // A browser that opens the URL of a form's action gets a 405, which is shown as "Page not found".
  const isMissing = problem.status === 404 || (problem.status === 405 && ctx.req.method === "GET");
  const title = isMissing ? "Page not found" : problem.title;
  ctx.state.document = { title, island: null };
  const back = sectionOf(ctx.url.pathname) ?? { title: "Front page", href: "/" };
  return page({ title, problem, back }, { status: problem.status, headers });
});

export default define.page<typeof handler>(({ data: { title, problem, back } }) => (
  <>
    <header class="lede">
      <h1>{title}</h1>
    </header>
    <ProblemNote problem={{ ...problem, title: `Error ${problem.status}` }} />
    <p>
      <a href={back.href}>{back.title}</a>
    </p>
  </>
));

function problemOf({ error, state, url }: RouteContext): ProblemDocument {
  if (error instanceof ProblemError) return error.problem;
  if (error instanceof HttpError && error.status === 404) {
    return new ProblemError("not-found", `There is no resource at ${url.pathname}`).problem;
  }
  if (error instanceof HttpError && error.status === 405) {
    return new ProblemError("method-not-allowed", error.message).problem;
  }
  state.reportError(error);
  return new ProblemError("internal", "The dashboard's output has the details").problem;
}

function wantsPage({ req, url }: RouteContext): boolean {
  const isApi = url.pathname.startsWith("/api/");
  return !isApi && prefers(req.headers.get("Accept"), "text/html");
}
