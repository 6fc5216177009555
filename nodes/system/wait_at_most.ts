/** Puts a time limit on waiting for work that may never end. */

/** Resolves with the result of `work`, or with undefined after `ms`. The work is not cancelled. */
export function waitAtMost<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>();
  const timer = setTimeout(late.resolve, ms);
  return Promise.race([work, late.promise]).finally(() => clearTimeout(timer));
}
