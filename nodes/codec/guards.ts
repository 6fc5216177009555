/**
 * *Guards* check that JSON from outside has the type that the code declares for it. The compiler
 * checks each guard against its type, so a field cannot be added to the type without a check:
 *
 *     interface Hint { readonly node: string; readonly since?: number }
 *     const HINT = object<Hint>({ node: TEXT, since: optional(COUNT) });
 *     validate(HINT, { node: "n1", since: -1 }, "a hint");
 *     // "since must be a whole number from 0: it is -1"
 *
 * Fields that the type lacks pass unchecked, because a later release may send them.
 *
 * A schema library would do the same, but nodes start without Zod, and guards run for every
 * message. A guard copies nothing, and builds a message only for an invalid value.
 */

/** A message that says what is wrong with a value, or null if the value is valid. */
export type Invalid = string | null;

interface Mismatch {
  /** The path from the checked value to its invalid part, such as `.siblings[0].dot`. */
  readonly path: string;
  readonly problem: string;
}

export interface Guard<T> {
  check(given: unknown): Mismatch | null;
  /**
   * Exists only for the compiler, and makes `Guard` invariant in T. So a guard is accepted only for
   * exactly its type: not if it accepts too much, nor if it would refuse a new literal or an absent
   * field.
   */
  readonly type?: (value: Filled<T>) => Filled<T>;
}

/** T with all optional fields required, so that types which differ only in such a field differ. */
type Filled<T> = { readonly [Name in keyof T]-?: Filled<T[Name]> };

/** A guard for each field of T. An optional field's guard is made with {@link optional}. */
export type Fields<T> = { readonly [Name in keyof Required<T>]: Guard<T[Name]> };

/** The guards of a tagged union T: for each value of `Tag`, one for that member's other fields. */
export type Variants<T extends Record<Tag, string>, Tag extends string> = {
  readonly [Each in T as Each[Tag]]: Guard<Omit<Each, Tag>>;
};

type AnyGuard = Pick<Guard<unknown>, "check">;

const LIST_ITEMS_MAX = 100_000;

/** Returns a message on the first invalid field, or null. `subject` names the value as a whole. */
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

/** Returns an untrusted value as text, shortened for an error message. */
export function shown(given: unknown): string {
  const text = typeof given === "string" ? given : JSON.stringify(given) ?? "missing";
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}

/** Describes a value for a log. A string may be user data or a secret, so only its length shows. */
function described(given: unknown): string {
  if (typeof given === "string") return `a string of length ${given.length}`;
  if (Array.isArray(given)) return `a list of length ${given.length}`;
  return isObject(given) ? "an object" : shown(given);
}

/** Shows a value in an error message. Use it only for names and numbers that cannot be secrets. */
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

/** Returns a guard from a predicate. `requirement` completes the sentence "… must be". */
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

/** Adds a rule to a guard, such as the order of a list. `rule` completes the sentence "… must". */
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

/**
 * Returns a tuple's guard. Never add an item to a tuple on the wire: earlier releases refuse it.
 */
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

/** Returns the guard of a union of objects that are told apart by the field `tag`. */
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
/** Guards a field of the type `?: true`, which is left out instead of being false. */
export const FLAG: Guard<true | undefined> = optional(
  leaf<true>("true or absent", (given) => given === true),
);

/**
 * Guards a name from a set that later releases may extend. Any string passes, so code that reads
 * the field must expect unknown names.
 */
export function openName<Known extends string>(): Guard<Known> {
  return { check: TEXT.check };
}
