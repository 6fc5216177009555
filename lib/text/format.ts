/**
 * Formats numbers, times, sizes and plurals for people to read, in terminals, pages and reports.
 */

/** Formats a measured latency, such as "1.24 ms", "83 µs" or "12.1 s". */
export function formatMs(ms: number): string {
  if (!Number.isFinite(ms)) return "–";
  if (ms < 0.9995) return `${Math.round(ms * 1000)} µs`;
  if (ms < 9.995) return `${ms.toFixed(2)} ms`;
  if (ms < 99.95) return `${ms.toFixed(1)} ms`;
  if (ms < 9_999.5) return `${Math.round(ms)} ms`;
  return formatSeconds(ms);
}

/**
 * Formats an instant of a run, given in µs. It stays in milliseconds, so that the steps of one
 * request read "11390 ms" and "11402 ms", and not both "11.4 s".
 */
export function formatInstant(us: number): string {
  return us < 1e6 ? formatMs(us / 1_000) : `${Math.round(us / 1_000)} ms`;
}

/** Formats the time that some work took in seconds, such as "0.4 s" or "75.0 s". */
export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

/**
 * Formats a chosen time, such as a delay or a tick of an axis, without trailing zeros: "1.5 s", "5
 * min".
 */
export function formatSpan(ms: number): string {
  const digits = (value: number) => Number(value.toPrecision(4));
  if (ms > 0 && ms < 1) return `${digits(ms * 1000)} µs`;
  if (ms < 1000) return `${digits(ms)} ms`;
  return ms > 60_000 && ms % 60_000 === 0 ? `${ms / 60_000} min` : `${digits(ms / 1000)} s`;
}

/** Formats an elapsed time, rounded down, such as "3 s", "4 min" or "2 h 5 min". */
export function formatDuration(ms: number): string {
  if (ms < 60_000) return `${Math.floor(ms / 1000)} s`;
  if (ms < 3_600_000) return `${Math.floor(ms / 60_000)} min`;
  return `${Math.floor(ms / 3_600_000)} h ${Math.floor(ms / 60_000) % 60} min`;
}

/** Formats an estimated time, such as "1 s", "40 s" or "3 min". The result is never "0 s". */
export function formatAbout(ms: number): string {
  const seconds = Math.max(1, Math.ceil(ms / 1000));
  return formatDuration(ms < 60_000 ? seconds * 1000 : Math.round(ms / 60_000) * 60_000);
}

/** Formats a size in binary units, such as "812 B", "42.3 KiB" or "7.1 MiB". */
export function formatBytes(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let value = bytes;
  let unit = 0;
  while (value >= 1024 && unit < units.length - 1) {
    value /= 1024;
    unit++;
  }
  return unit === 0
    ? `${value} B`
    : `${value >= 100 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

/**
 * Formats a count like "12,345". It ignores the locale, because server and browser must render the
 * same text.
 */
export function formatCount(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ",");
}

/**
 * Formats a share from 0 to 1 as a percentage, such as "20.3%". Shares close to 0 or 1 get more
 * digits, as in "0.02%" and "99.98%", so that they do not look like none or all.
 */
export function formatShare(share: number): string {
  const percent = 100 * share;
  const rest = Math.min(percent, 100 - percent);
  const isSmall = rest > 0.0001 && rest < 0.1;
  return `${percent.toFixed(isSmall ? Math.ceil(-Math.log10(rest)) : 1)}%`;
}

/**
 * Formats a number of ranges with their share of the ring, such as "3 ranges (4.7% of the ring)".
 */
export function formatRanges(
  { ranges, share }: { readonly ranges: number; readonly share: number },
): string {
  return `${plural(ranges, "range")} (${formatShare(share)} of the ring)`;
}

/** Formats a time of day like "14:03:27.042". It uses UTC, so that server and browser agree. */
export function formatClock(at: number): string {
  return new Date(at).toISOString().slice(11, 23);
}

/** Returns the count followed by the singular or the plural, such as "1 node" or "5 nodes". */
export function plural(count: number, one: string, many?: string): string {
  return `${formatCount(count)} ${wordFor(count, one, many)}`;
}

/**
 * Returns the word that agrees with the count, without the count: "node" or "nodes", "is" or "are".
 */
export function wordFor(count: number, one: string, many = `${one}s`): string {
  return count === 1 ? one : many;
}

/** Joins items as in a sentence, such as "n1, n2 and n3". */
export function listed(items: readonly string[]): string {
  return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

/**
 * Shortens a text to `lengthMax` by cutting out its middle, so that its beginning and its end stay
 * visible.
 */
export function shorten(text: string, lengthMax: number): string {
  if (text.length <= lengthMax) return text;
  const tail = Math.floor((lengthMax - 1) / 3);
  return `${text.slice(0, lengthMax - 1 - tail)}…${text.slice(text.length - tail)}`;
}
