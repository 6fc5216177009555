/** Returns the stack frames of the callers of `callee`, which must be running, nearest first. */
export function framesBelow(
  callee: (...args: never[]) => unknown,
  limit = 8,
): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  const holder: { stack?: NodeJS.CallSite[] } = {};
  Object.assign(Error, {
    prepareStackTrace: (_: Error, frames: unknown) => frames,
    stackTraceLimit: limit,
  });
  Error.captureStackTrace(holder, callee);
  const { stack } = holder;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return Array.isArray(stack) ? stack : [];
}
