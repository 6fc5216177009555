/** Refuses the methods that a route does not have, in the same way under every router. */
import { wrongMethod } from "../../lib/node_api/http/allow.ts";
import { type HandlerFn, HttpError } from "./fresh.ts";

export class WrongMethodError extends HttpError {
  /** `allow` is the value of the response's `Allow` header. */
  constructor(method: string, readonly allow: string) {
    super(405, wrongMethod(method, allow));
  }
}

/**
 * Wraps the handler of a route that shows its page only in response to a form, and refuses other
 * methods. With `{ POST }` as the handler, Fresh would also render the page for a GET, without its
 * data.
 */
export function postOnly<Data, State>(post: HandlerFn<Data, State>): HandlerFn<Data, State> {
  return (ctx) => {
    if (ctx.req.method !== "POST") throw new WrongMethodError(ctx.req.method, "POST");
    return post(ctx);
  };
}
