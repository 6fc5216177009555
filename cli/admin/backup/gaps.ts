/**
 * The warnings about what an export lacks. They are printed when the export is made, and again when
 * it is imported.
 */
import { formatRanges, plural } from "../../../lib/text/format.ts";
import type { Gaps } from "./file_format.ts";

/**
 * The warnings name at most this many missing ranges or damaged records. The export's last line
 * lists them all.
 */
const NAMED_MAX = 20;

export function gapWarnings(gaps: Gaps): string[] {
  const { missingRanges = [], damagedRecords = [], lostPages = 0, store } = gaps;
  const share = missingRanges.reduce((sum, range) => sum + range.share, 0);
  return [
    ...store ? [`the export has only what was in the store of ${store.node}`] : [],
    ...lostPages > 0
      ? [`the export is partial: it lacks the unknown keys of ${plural(lostPages, "damaged page")}`]
      : [],
    ...listing(
      `keys may be missing in ${formatRanges({ ranges: missingRanges.length, share })}`,
      missingRanges.map(({ start, end, owners }) =>
        `missing: the range from ${start} to ${end}, of ${owners.join(", ")}`
      ),
    ),
    ...listing(
      `${plural(damagedRecords.length, "damaged record")} could not be read`,
      damagedRecords.map(({ position, key }) =>
        `damaged: the record ${key === null ? `at ${position}` : `of '${key}'`}`
      ),
    ),
  ];
}

function listing(summary: string, items: readonly string[]): string[] {
  if (items.length === 0) return [];
  const rest = items.length - NAMED_MAX;
  return [
    `the export is partial: ${summary}`,
    ...items.slice(0, NAMED_MAX),
    ...rest > 0 ? [`the last line of the export names ${rest} more`] : [],
  ];
}
