/**
 * Shows a problem report (RFC 9457). For a missed quorum, it adds how many replies were needed and
 * received.
 */
import type { Problem } from "../contract/api.ts";
import { FailureText } from "./failure_text.tsx";

export function ProblemNote({ problem }: { readonly problem: Problem | null }) {
  if (problem === null) return null;
  const { title, detail, needed, got, unreachable, definite } = problem;
  // The API's quorum errors say "replica", for compatibility. The pages say "node".
  const reworded = (text: string) =>
    needed === undefined ? text : text.replace(/\breplica(s?)\b/g, "node$1");
  return (
    <div class="problem" role="alert">
      <strong>{reworded(title)}</strong>
      {detail !== undefined && <FailureText text={reworded(detail)} />}
      {needed !== undefined && (
        <p>
          {needed} needed, {got ?? 0} received
          {unreachable !== undefined && unreachable.length > 0 &&
            `; no answer from ${unreachable.join(", ")}`}
        </p>
      )}
      {definite === false && (
        <p>
          The outcome is not definite: a node may hold the write, and reads may return it later.
        </p>
      )}
    </div>
  );
}
