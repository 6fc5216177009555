/**
 * Shows the text of a failure: a paragraph for each line up to the first empty one, and the rest as
 * preformatted output. That suits `cluster/launcher/start_failures.ts`, which writes the reason,
 * what to do, an empty line, and the process's own output.
 */

export function FailureText({ text }: { readonly text: string }) {
  const [summary = "", ...rest] = text.split("\n\n");
  const output = rest.join("\n\n");
  return (
    <>
      {summary.split("\n").map((line) => (
        <p key={line}>
          <Line text={line} />
        </p>
      ))}
      {output !== "" && <pre tabIndex={0}>{output}</pre>}
    </>
  );
}

/**
 * Renders a line of text. A command at its end is formatted as code, so that it is easy to copy.
 */
function Line({ text }: { readonly text: string }) {
  const [, before, command] = /^(.* run: )(.+)$/.exec(text) ?? [];
  if (command === undefined) return <>{text}</>;
  return (
    <>
      {before}
      <code>{command}</code>
    </>
  );
}
