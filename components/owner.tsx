/**
 * Draws a node's *mark*, which identifies it in the ring, in tables and in lists: one of eight
 * colours with one of eight patterns. The first eight nodes can be told apart by pattern alone, and
 * 64 with colours.
 */
const COLOURS = 8;
/**
 * The SVG paths of the patterns, on a tile of 6 × 6: none, slashes, dots, rows, columns, and so on.
 */
const PATTERNS = [
  "",
  "M-1 1L1 -1M0 6L6 0M5 7L7 5",
  "M2 3H4",
  "M0 3H6",
  "M3 0V6",
  "M-1 5L1 7M0 0L6 6M5 -1L7 1",
  "M0 3H6M3 0V6",
  "M0 0L6 6M0 6L6 0",
];

export function ownerClass(index: number): string {
  return `o${index % COLOURS}`;
}

function patternOf(index: number): string | undefined {
  return PATTERNS[(index + Math.floor(index / COLOURS)) % PATTERNS.length];
}

/**
 * Returns the SVG fill for the node with this mark. A negative mark means a former member. The page
 * must render {@link OwnerPatterns} somewhere.
 */
export function ownerFill(index: number): string {
  return index < 0 ? "url(#owner-gone)" : `url(#owner-${index})`;
}

/**
 * Defines one SVG pattern for each node: its colour, with lines or dots in the background colour.
 */
export function OwnerPatterns({ marks }: { readonly marks: readonly number[] }) {
  return (
    <defs>
      <pattern id="owner-gone" width="6" height="6" patternUnits="userSpaceOnUse">
        <path class="pattern-gone" d="M-1 1L1 -1M0 6L6 0M5 7L7 5" />
      </pattern>
      {marks.map((index) => (
        <pattern
          key={index}
          id={`owner-${index}`}
          width="6"
          height="6"
          patternUnits="userSpaceOnUse"
        >
          <rect class={`owner-fill ${ownerClass(index)}`} width="6" height="6" />
          <path class="pattern-ink" d={patternOf(index)} />
        </pattern>
      ))}
    </defs>
  );
}

/** A small square in a node's colour and pattern. */
export function Swatch({ index }: { readonly index: number }) {
  return (
    <svg class="swatch" width="12" height="12" aria-hidden="true" focusable="false">
      <rect width="12" height="12" rx="2" fill={ownerFill(index)} />
    </svg>
  );
}
