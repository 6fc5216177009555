/**
 * The banners at the top of a cluster's page, which report problems of the whole cluster or of the
 * connection.
 */
import type { ComponentChildren } from "preact";
import { QuietButton } from "../../components/buttons.tsx";
import { ProblemNote } from "../../components/problem_note.tsx";
import { formatClock } from "../../lib/text/format.ts";
import type { ModelProps } from "./cluster_model.ts";
import { LostNote } from "./lost_note.tsx";

export function Trouble({ model }: ModelProps) {
  const problem = model.clusterProblem.value;
  return (
    <>
      <WorstTrouble model={model} />
      <LostNote model={model} />
      {problem !== null && (
        <div class="trouble">
          <ProblemNote problem={problem} />
          <QuietButton onClick={() => model.clusterProblem.value = null}>Close</QuietButton>
        </div>
      )}
    </>
  );
}

/**
 * Shows only the most fundamental problem, such as a lost connection, because it would explain the
 * others.
 */
function WorstTrouble({ model }: ModelProps) {
  const { id, nodes, state, isAttached } = model.cluster.value;
  const lostAt = model.lostAt.value;
  const time = lostAt === null ? "before" : `at ${formatClock(lostAt).slice(0, 8)} UTC`;
  switch (model.connection.value) {
    case "lost":
      return (
        <Note title="The dashboard does not answer">
          You see the cluster as it was{" "}
          {time}. The page connects by itself when the dashboard is back.
        </Note>
      );
    case "gone":
      return (
        <Note title={`The dashboard has no cluster ${id} any more`}>
          {isAttached
            ? "Its nodes were left running."
            : "Its nodes have ended, and their data is deleted."}{" "}
          <a href="/clusters">All clusters</a>
        </Note>
      );
  }
  if (state === "running" && nodes.every((node) => node.state !== "running")) {
    if (isAttached) {
      return (
        <Note title="No node answers the dashboard">
          The nodes are down, or cannot be reached from here.
        </Note>
      );
    }
    const isBusy = model.busy.value === "all:restart" ||
      nodes.some((node) => node.state === "starting");
    return (
      <Note title="No node is running, so no request can succeed">
        <button
          type="button"
          class="js-only"
          disabled={isBusy}
          aria-busy={isBusy}
          onClick={() => void model.actOnAll("restart")}
        >
          Restart all
        </button>
      </Note>
    );
  }
  if (!model.isRenewed.value || isAttached) return null;
  return (
    <Note title="This is a new cluster of the same name">
      The dashboard was started again, and its clusters with it. Their earlier data is gone.
      <QuietButton onClick={() => model.isRenewed.value = false}>Close</QuietButton>
    </Note>
  );
}

function Note(
  { title, children }: { readonly title: string; readonly children: ComponentChildren },
) {
  return (
    <div class="trouble" role="alert">
      <p>
        <strong>{title}.</strong> {children}
      </p>
    </div>
  );
}
