/** The parts of a 405 Method Not Allowed answer (RFC 9110, sections 10.2.1 and 15.5.6). */

/** Returns the value of the `Allow` header for these methods. GET implies HEAD. */
export function allowOf(methods: readonly string[]): string {
  return methods.flatMap((method) => method === "GET" ? ["GET", "HEAD"] : method).join(", ");
}

/** Returns the message of a 405 answer, which names the allowed methods and the given one. */
export function wrongMethod(method: string, allow: string): string {
  return `the method must be ${allow}: it is ${method}`;
}
