/**
 * Shows the health findings that `admin status` would print, in a collapsible part of the page's
 * header.
 */
import type { Finding } from "../../lib/health/findings.ts";
import { plural } from "../../lib/text/format.ts";
import type { ModelProps } from "./cluster_model.ts";

/** Renders a text, and formats the parts between backticks as code. */
export function TextWithCode({ text }: { readonly text: string }) {
  return <>{text.split("`").map((part, i) => i % 2 === 0 ? part : <code key={i}>{part}</code>)}</>;
}

export function FindingsFold({ model }: ModelProps) {
  const { findings } = model.cluster.value;
  const [gravest] = findings;
  if (gravest === undefined) return null;
  return (
    <details class="fold findings">
      <summary>
        <span class="fold-warning">
          {gravest.grave ? "not healthy" : plural(findings.length, "warning")}
        </span>
      </summary>
      <div class="fold-content">
        {findings.map((finding) => <FindingText key={finding.text} finding={finding} />)}
      </div>
    </details>
  );
}

function FindingText({ finding: { text, next, grave } }: { readonly finding: Finding }) {
  return (
    <p>
      <strong>{grave ? "Not healthy" : "Warning"}:</strong> {text}
      <br />
      <strong>Next:</strong> <TextWithCode text={next} />
    </p>
  );
}
