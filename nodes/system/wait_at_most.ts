/** Waits for work that may never end. */

/** The result of `work`, or undefined if it takes longer than `ms`. The work is not cancelled. */
export function waitAtMost<T>(ms: number, work: Promise<T>): Promise<T | undefined> {
  const late = Promise.withResolvers<undefined>();
  const timer = setTimeout(late.resolve, ms);
  return Promise.race([work, late.promise]).finally(() => clearTimeout(timer));
}
