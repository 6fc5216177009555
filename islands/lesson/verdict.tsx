/** Whether a change did what it should. The region is always there, so that it is read aloud. */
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
