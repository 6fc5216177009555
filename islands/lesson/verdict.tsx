/**
 * Shows whether the student has succeeded. The live region is always rendered, so screen readers
 * announce changes.
 */
export function Verdict(
  { verdict }: { readonly verdict: { readonly met: boolean; readonly text: string } | null },
) {
  return (
    <div role="status">
      {verdict !== null && (
        <p class={`run-verdict ${verdict.met ? "is-met" : ""}`}>
          <strong>{verdict.met ? "✓" : "✗"}</strong> {verdict.text}
        </p>
      )}
    </div>
  );
}
