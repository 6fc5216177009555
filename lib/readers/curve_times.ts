/**
 * Parses the dates and times of day in the cells of a table, with the help of the library Chrono.
 */
import { de, en, es, fr, it, ja, nl, type ParsedComponents, pt, ru, sv, zh } from "chrono-node";
import { DATE_ORDERS, type DateOrder, LineError } from "../tables/measurements.ts";

export interface TimeCell {
  readonly line: number;
  readonly text: string;
}

const LANGUAGES = [en, de, fr, es, pt, it, nl, sv, ru, ja, zh];
const DAY_S = 86_400;
/** Matches a time of day such as 13:30:05, or an elapsed time such as 36:00. */
const CLOCK = /^(\d+):([0-5]\d)(?::([0-5]\d))?$/;
const DAY_AND_MONTH = /^(\p{L}+\.?,? )?(\d\d?)([-/.]) ?(\d\d?)(?:\3 ?(\d{4}|\d\d)\b|\.?(?= |$))/u;
/**
 * Matches the fraction of a second and the UTC offset at the end of a time. They are parsed here,
 * because Chrono would take a negative offset for the end of a period, and truncates long
 * fractions.
 */
const FRACTION_AND_OFFSET =
  /(?<=\d:\d\d)(?:[.,](\d+))?( ?[ap]m)?(?: ?(?:GMT|UTC)?([+-])(\d\d?):?(\d\d)?(?: \w+| \(.*\))?)?$/i;

export const hasClock = (text: string): boolean => /\d:\d\d|\d ?[ap]\.?m\b/i.test(text);
export const hasDate = (text: string): boolean =>
  !/^\d+(:[\d:.,]+)?\s?([ap]\.?m\.?)?( ?[a-z]+)?$/i.test(text);
export const isTime = (text: string): boolean =>
  DATE_ORDERS.some((order) => !Number.isNaN(secondsOf(text, order)));

/**
 * Returns each cell's time in seconds from an arbitrary origin, or NaN for a cell that is not a
 * time. Throws {@link LineError} if it matters whether the day or the month comes first, and
 * neither `order` nor the cells decide that.
 */
export function timesOf(cells: readonly TimeCell[], order: DateOrder | undefined): number[] {
  const read = (order: DateOrder) => cells.map(({ text }) => secondsOf(text, order));
  const parts = cells.map(({ text }) => DAY_AND_MONTH.exec(text));
  order ??= orderShownBy(parts);
  if (order !== undefined) return overMidnight(cells, read(order));
  const [one, other] = DATE_ORDERS.map(read) as [number[], number[]];
  const since = (times: number[], i: number) => (times[i] as number) - (times[0] as number);
  const differing = cells.find((_, i) => Math.abs(since(one, i) - since(other, i)) > 0.001);
  if (differing === undefined || !isOrdered(other)) return one;
  if (!isOrdered(one)) return other;
  const { line, text } = differing;
  throw new LineError(line, `'${text}' may begin with the day or with the month`, "dates");
}

/**
 * Returns the order of day and month that matches of `DAY_AND_MONTH` reveal: a number above 12 must
 * be the day, and dates with points have the day first. Returns undefined if nothing reveals it.
 */
function orderShownBy(dates: readonly (RegExpExecArray | null)[]): DateOrder | undefined {
  const isAbove12 = (group: number): boolean => dates.some((date) => Number(date?.[group]) > 12);
  if (isAbove12(4)) return "month-first";
  if (isAbove12(2) || dates.every((date) => date === null || date[3] === ".")) return "day-first";
  return undefined;
}

function isOrdered(times: readonly number[]): boolean {
  const steps = times.slice(1).map((time, i) => time - (times[i] as number));
  return steps.every((step) => step >= 0) || steps.every((step) => step <= 0);
}

/**
 * Adds or subtracts whole days where times of day cross midnight. A jump of more than twelve hours
 * in an otherwise ordered column counts as such a crossing.
 */
function overMidnight(cells: readonly TimeCell[], times: number[]): number[] {
  const isOfDay = times.every((time) => time >= 0 && time <= DAY_S);
  if (!isOfDay || isOrdered(times) || !cells.every(({ text }) => hasClock(text))) return times;
  let days = 0;
  return times.map((time, i) => {
    const step = time - (times[i - 1] ?? time);
    if (Math.abs(step) > DAY_S / 2) days -= Math.sign(step);
    return time + days * DAY_S;
  });
}

/**
 * Rewrites a time into a form that Chrono parses reliably. `seconds` is the amount that was removed
 * from the text, such as a fraction or a UTC offset, and must be added back.
 */
function normalizedTime(text: string, order: DateOrder): { rest: string; seconds: number } {
  let seconds = 0;
  const rest = text.slice(0, 100).replace(/\s+/g, " ").replace(" @ ", " ").replace(
    /(?<=\d:\d\d.*) ?Z$/,
    "",
  )
    .replace(/^\d{4}-\d\d$/, "$&-01")
    .replace(/^(20\d\d)([01]\d)([0-3]\d)(?=$|[ T])/, "$1-$2-$3")
    .replace(FRACTION_AND_OFFSET, (_, fraction = 0, half = "", sign, hours = 0, minutes = 0) => {
      seconds += Number(`0.${fraction}`) - (sign === "-" ? -60 : 60) * (60 * hours + +minutes);
      return half;
    })
    .replace(/(?<=[ T])24(?=:00(:00)?$)/, () => {
      seconds += DAY_S;
      return "00";
    })
    .replace(DAY_AND_MONTH, (_, _weekday, first, _mark, second, year = "2024") => {
      const [day, month] = order === "day-first" ? [first, second] : [second, first];
      // A month above 12 makes the date invalid. Chrono would take it for the day, and so mix both
      // orders in one file.
      return month > 12 ? "no date" : `${month}/${day}/${year}`;
    });
  return { rest, seconds };
}

function componentsOf(text: string): ParsedComponents | undefined {
  if (!/\d/.test(text)) return undefined;
  for (const language of LANGUAGES) {
    const [found] = language.parse(text);
    if (found?.text === text && !found.end) return found.start;
  }
  return undefined;
}

/**
 * Parses a date or a time into seconds, or returns NaN. A time without a zone counts as UTC, so
 * that the result is the same on every machine.
 */
function secondsOf(text: string, order: DateOrder): number {
  const { rest, seconds } = normalizedTime(text, order);
  const [, hours, minutes, whole = 0] = CLOCK.exec(rest) ?? [];
  if (hours !== undefined) return 3_600 * +hours + 60 * Number(minutes) + +whole + seconds;
  const found = componentsOf(rest);
  const part = (name: Parameters<ParsedComponents["get"]>[0], usual = 0) =>
    found?.isCertain(name) ? found.get(name) as number : usual;
  if (found === undefined || part("month") === 0 && !hasClock(text)) return NaN;
  const year = part("year", part("month") === 0 ? 1970 : 2024);
  const startMs = Date.UTC(
    year,
    part("month", 1) - 1,
    part("day", 1),
    part("hour"),
    part("minute"),
  );
  return startMs / 1_000 + part("second") - 60 * part("timezoneOffset") + seconds;
}
