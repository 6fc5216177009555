/**
 * The security headers of the dashboard's responses. `_middleware.ts` sets them, and so does
 * `_error.tsx`, whose responses pass through no middleware. Reports and stored values have a
 * content security policy of their own.
 */

/**
 * Allows only scripts and styles from this server's files, which defends against injected markup.
 */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "font-src 'self'",
  // Pico draws its select arrows and check marks from data: URLs.
  "img-src 'self' data:",
  "connect-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join("; ");

export const SECURITY_HEADERS: Readonly<Record<string, string>> = {
  "Content-Security-Policy": CONTENT_SECURITY_POLICY,
  "X-Content-Type-Options": "nosniff",
  // "no-referrer" would make browsers send forms with "Origin: null", which the dashboard refuses.
  "Referrer-Policy": "same-origin",
  "Cross-Origin-Resource-Policy": "same-origin",
  "Cross-Origin-Opener-Policy": "same-origin",
  "Cache-Control": "no-store",
};
