/**
 * Records the errors of the user's request handlers, for the report of a failure. A web framework
 * catches such an error, and the only trace that most frameworks leave is a call of `console.error`.
 */
import type { Sandbox } from "../../lib/own_code/sandbox.ts";
import { sandboxContext } from "./sandbox_context.ts";

/** Matches the first line of a stack trace, which Express and Koa log in place of the error. */
const STACK = /^\s*(\w*Error\b.*)[^]*\n\s+at /;

const watched = new WeakSet<Sandbox>();

/** Records the value for the calling code's run, if it is an error or the stack trace of one. */
export function noteError(value: unknown): void {
  const sandbox = sandboxContext.getStore();
  if (sandbox === undefined || sandbox.hasEnded) return;
  const { name, message } = Object(value);
  const isError = typeof message === "string" && "stack" in Object(value);
  const text = isError
    ? `${name}: ${message.split("\n")[0]}`
    : typeof value === "string" && STACK.exec(value)?.[1];
  if (text) sandbox.http.addError(sandbox.processName, text);
}

/**
 * Watches `console.error` until the run ends. The wrapper does not stay, because Jest prints the
 * caller of each log line, and would name the wrapper.
 */
export function watchLoggedErrors(main: Sandbox): void {
  if (watched.has(main)) return;
  watched.add(main);
  const { error } = console;
  const wrapper = new Proxy(error, {
    apply(real, self, args) {
      args.forEach(noteError);
      return Reflect.apply(real, self, args);
    },
  });
  console.error = wrapper;
  main.onEnd(() => {
    if (console.error === wrapper) console.error = error;
  });
}
