/**
 * Guards check that JSON from outside has the type that the code declares for it. The compiler holds
 * each guard to its type, so a field cannot be added to the type without a check:
 *
 *     interface Hint { readonly node: string; readonly since?: number }
 *     const HINT = object<Hint>({ node: TEXT, since: optional(COUNT) });
 *     validate(HINT, { node: "n1", since: -1 }, "a hint"); // "since must be a whole number from 0: it is -1"
 *
 * Fields that the type lacks pass unchecked, because a later release may send them.
 *
 * A schema library would do the same, but nodes start without zod, and these run for every message.
 * A guard copies nothing, and builds a text only for a value that is wrong.
 */

/** What is wrong with a value; null if it is valid. */
export type Invalid = string | null;

interface Mismatch {
  /** The way from the checked value to the wrong one, such as `.siblings[0].dot`. */
  readonly path: string;
  readonly problem: string;
}

export interface Guard<T> {
  check(given: unknown): Mismatch | null;
  /**
   * Never set. As T is both taken and returned, a guard fits only where exactly its type is wanted:
   * neither one that accepts too much, nor one that would refuse a new literal or an absent field.
   */
  readonly type?: (value: Filled<T>) => Filled<T>;
}

/** With every optional field present, so that two types differ even if only in such a field. */
type Filled<T> = { readonly [Name in keyof T]-?: Filled<T[Name]> };

/** A guard for each field of T. That of an optional field is made with {@link optional}. */
export type Fields<T> = { readonly [Name in keyof Required<T>]: Guard<T[Name]> };

/** For each value of the field `Tag`, the guard of the other fields of that member of the union T. */
export type Variants<T extends Record<Tag, string>, Tag extends string> = {
  readonly [Each in T as Each[Tag]]: Guard<Omit<Each, Tag>>;
};

type AnyGuard = Pick<Guard<unknown>, "check">;

const LIST_ITEMS_MAX = 100_000;

/** Names the first wrong field by its path, or the whole value by `subject`. */
export function validate(guard: AnyGuard, given: unknown, subject: string): Invalid {
  const wrong = guard.check(given);
  if (wrong === null) return null;
  const { path, problem } = wrong;
  return `${path.startsWith(".") ? path.slice(1) : subject + path} ${problem}`;
}

export function fits<T>(guard: Guard<T>, given: unknown): given is T {
  return guard.check(given) === null;
}

export function isObject(given: unknown): given is Record<string, unknown> {
  return typeof given === "object" && given !== null && !Array.isArray(given);
}

/** An untrusted value, shortened for an error message. */
export function shown(given: unknown): string {
  const text = typeof given === "string" ? given : JSON.stringify(given) ?? "missing";
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

/** Errors reach logs, and a string may be a user's value or a secret. So only its length is told. */
function described(given: unknown): string {
  if (typeof given === "string") return `a string of length ${given.length}`;
  if (Array.isArray(given)) return `a list of length ${given.length}`;
  return isObject(given) ? "an object" : shown(given);
}

/** For a value that should be one of a few names or numbers, and so is no secret. */
export function quoted(given: unknown): string {
  return typeof given === "string" ? `'${shown(given)}'` : described(given);
}

function mismatch(
  requirement: string,
  given: unknown,
  show: typeof described = described,
): Mismatch {
  return { path: "", problem: `must be ${requirement}: it is ${show(given)}` };
}

function below(step: string, { path, problem }: Mismatch): Mismatch {
  return { path: step + path, problem };
}

/** A value that is checked as a whole. The requirement completes "… must be". */
export function leaf<T>(requirement: string, isValid: (given: unknown) => boolean): Guard<T> {
  return { check: (given) => isValid(given) ? null : mismatch(requirement, given) };
}

export function text(requirement: string, isValid: (given: string) => boolean): Guard<string> {
  return {
    check: (given) =>
      typeof given === "string" && isValid(given) ? null : mismatch(requirement, given),
  };
}

export function textOfLength(min: number, max: number): Guard<string> {
  const requirement = `a string of ${min} to ${max} characters`;
  return {
    check: (given) =>
      typeof given === "string" && given.length >= min && given.length <= max
        ? null
        : mismatch(requirement, given),
  };
}

export function integer(min: number, max: number = Infinity): Guard<number> {
  const requirement = `a whole number from ${min}${max === Infinity ? "" : ` to ${max}`}`;
  return {
    check: (given) =>
      typeof given === "number" && Number.isSafeInteger(given) && given >= min && given <= max
        ? null
        : mismatch(requirement, given),
  };
}

export function oneOf<const All extends readonly string[]>(...all: All): Guard<All[number]> {
  return {
    check: (given) =>
      all.includes(given as string) ? null : mismatch(all.join(" or "), given, quoted),
  };
}

export function optional<T>(guard: Guard<T>): Guard<T | undefined> {
  return { check: (given) => given === undefined ? null : guard.check(given) };
}

export function nullable<T>(guard: Guard<T>): Guard<T | null> {
  return { check: (given) => given === null ? null : guard.check(given) };
}

/** Adds a rule about a value of the right type, such as the order of a list. It completes "… must". */
export function refined<T>(guard: Guard<T>, rule: string, holds: (value: T) => boolean): Guard<T> {
  const broken: Mismatch = { path: "", problem: `must ${rule}` };
  return { check: (given) => guard.check(given) ?? (holds(given as T) ? null : broken) };
}

export function list<T>(item: Guard<T>, itemsMax: number = LIST_ITEMS_MAX): Guard<readonly T[]> {
  return {
    check(given) {
      if (!Array.isArray(given) || given.length > itemsMax) {
        return mismatch(`a list of at most ${itemsMax}`, given);
      }
      for (let i = 0; i < given.length; i++) {
        const wrong = item.check(given[i]);
        if (wrong !== null) return below(`[${i}]`, wrong);
      }
      return null;
    },
  };
}

/** A tuple cannot grow as an object can: earlier releases refuse one with a further item. */
export function tuple<T extends readonly unknown[]>(
  items: NoInfer<Required<{ readonly [Index in keyof T]: Guard<T[Index]> }>> & readonly AnyGuard[],
): Guard<T> {
  return {
    check(given) {
      if (!Array.isArray(given) || given.length > items.length) {
        return mismatch(`a list of length ${items.length}`, given);
      }
      for (let i = 0; i < items.length; i++) {
        const wrong = (items[i] as AnyGuard).check(given[i]);
        if (wrong !== null) return below(`[${i}]`, wrong);
      }
      return null;
    },
  };
}

export function object<T>(fields: NoInfer<Fields<T>>): Guard<T> {
  const all = Object.entries<AnyGuard>(fields)
    .map(([name, guard]) => ({ name, guard, isOptional: guard.check(undefined) === null }));
  return {
    check(given) {
      if (!isObject(given)) return mismatch("an object", given);
      for (let i = 0; i < all.length; i++) {
        const { name, guard, isOptional } = all[i] as typeof all[number];
        const value = given[name];
        if (value === undefined && isOptional) continue;
        const wrong = guard.check(value);
        if (wrong !== null) return below(`.${name}`, wrong);
      }
      return null;
    },
  };
}

/** A union of objects, which the field `tag` tells apart. */
export function variants<T extends Record<Tag, string>, Tag extends string>(
  tag: Tag,
  guards: Variants<T, Tag>,
): Guard<T> {
  const byTag = new Map<unknown, AnyGuard>(Object.entries(guards));
  const unknownTag = object<Record<string, string>>({ [tag]: oneOf(...Object.keys(guards)) });
  return {
    check: (given) => (byTag.get(isObject(given) && given[tag]) ?? unknownTag).check(given),
  };
}

export const TEXT: Guard<string> = text("a string", () => true);
export const NUMBER: Guard<number> = leaf("a number", Number.isFinite);
export const COUNT: Guard<number> = integer(0);
/** Milliseconds since 1970, as far as a `Date` can hold them. */
export const TIME_MS: Guard<number> = integer(0, 8.64e15);
export const BOOLEAN: Guard<boolean> = leaf("true or false", (given) => typeof given === "boolean");
export const ANY_OBJECT: Guard<Readonly<Record<string, unknown>>> = leaf("an object", isObject);
/** For a field of the type `?: true`, which is left out where it would be false. */
export const FLAG: Guard<true | undefined> = optional(
  leaf<true>("true or absent", (given) => given === true),
);

/** One of some names, to which a later release may add. The reader must expect any other string. */
export function openName<Known extends string>(): Guard<Known> {
  return { check: TEXT.check };
}
