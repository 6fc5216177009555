/**
 * Serves the files of a report, so that browsers show the report and its plots, but download its
 * data.
 */
import { createHash } from "node:crypto";

const TYPES: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  json: "application/json",
  csv: "text/csv; charset=utf-8",
  svg: "image/svg+xml",
};

/**
 * Returns the response with a report's file. `savedAs` is the name under which a browser saves it.
 */
export function reportFile(name: string, text: string, savedAs: string): Response {
  const kind = name.slice(name.lastIndexOf(".") + 1);
  const headers: Record<string, string> = { "content-type": TYPES[kind] ?? "text/plain" };
  if (kind === "html") headers["content-security-policy"] = policyFor(text);
  const saves = kind === "json" || kind === "csv";
  headers["content-disposition"] = `${saves ? "attachment" : "inline"}; filename="${savedAs}"`;
  return new Response(text, { headers });
}

/**
 * Returns a content security policy that allows the report's inline style sheet and nothing else.
 */
function policyFor(html: string): string {
  const style = /<style>([\s\S]*?)<\/style>/.exec(html)?.[1] ?? "";
  const hash = createHash("sha256").update(style).digest("base64");
  return `default-src 'none'; style-src 'sha256-${hash}'; base-uri 'none'; frame-ancestors 'none'`;
}
