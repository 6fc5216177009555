/**
 * Shows a problem report (RFC 9457). For a missed quorum, it adds how many replies were needed and
 * received.
 */
import type { Problem } from "../contract/api.ts";
import { FailureText } from "./failure_text.tsx";

export function ProblemNote({ problem }: { readonly problem: Problem | null }) {
  if (problem === null) return null;
  const { title, detail, needed, got, unreachable, definite } = problem;
  return (
    <div class="problem" role="alert">
      <strong>{title}</strong>
      {detail !== undefined && <FailureText text={detail} />}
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
