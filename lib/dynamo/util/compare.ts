/** Compares strings by code units. Unlike `localeCompare`, it sorts alike on all machines. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
