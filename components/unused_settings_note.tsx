/** Shows a warning for each setting in a file that has no effect. */
export function UnusedSettingsNote({ warnings }: { readonly warnings: readonly string[] }) {
  return (
    <>
      {warnings.map((warning) => (
        <p key={warning} class="small" role="status">
          <strong>Warning:</strong> {warning}.
        </p>
      ))}
    </>
  );
}
