/**
 * The buttons that stop, restart, delete or detach a cluster. They are plain forms, so they work
 * without scripts.
 */
import type { ClusterAct, ClusterSummary } from "../contract/api.ts";
import { plural } from "../lib/text/format.ts";

interface FormEvent {
  readonly currentTarget: HTMLFormElement;
}

/**
 * Shows a spinner on the submitted form's button, because nodes take seconds to stop and to start.
 */
function markBusy(event: FormEvent): void {
  event.currentTarget.querySelector("button")?.setAttribute("aria-busy", "true");
}

interface ClusterActsProps {
  readonly cluster: ClusterSummary;
  /**
   * Stops or restarts all nodes without leaving the page. If absent, the forms are posted normally.
   */
  readonly onAct?: (act: ClusterAct) => void;
}

export function ClusterActs({ cluster, onAct }: ClusterActsProps) {
  const { id, nodes, state } = cluster;
  const path = `/clusters/${id}`;
  if (cluster.isAttached) {
    return (
      <div class="row cluster-acts">
        <details class="end">
          <summary aria-label={`Detach from ${id} …`}>Detach …</summary>
          <form method="post" action={`${path}/end`}>
            <p>Takes it off the dashboard. Its nodes keep running, with all their data.</p>
            <button type="submit">Detach from {id}</button>
          </form>
        </details>
      </div>
    );
  }
  const submit = (act: ClusterAct) => (event: SubmitEvent & FormEvent) => {
    if (onAct === undefined) return markBusy(event);
    event.preventDefault();
    onAct(act);
  };
  const isAnyUp = nodes.some((node) => ["starting", "running", "paused"].includes(node.state));
  return (
    <div class="row cluster-acts">
      {state === "running" && (
        <>
          <form method="post" action={`${path}/stop`} onSubmit={submit("stop")}>
            <button type="submit" class="quiet" disabled={!isAnyUp} aria-label={`Stop ${id}`}>
              Stop
            </button>
          </form>
          <form method="post" action={`${path}/restart`} onSubmit={submit("restart")}>
            <button type="submit" class="quiet" aria-label={`Restart all nodes of ${id}`}>
              Restart all
            </button>
          </form>
        </>
      )}
      <details class="end">
        <summary aria-label={`Delete ${id} …`}>Delete …</summary>
        <form method="post" action={`${path}/end`} onSubmit={markBusy}>
          <p>Ends {plural(nodes.length, "process", "processes")} and deletes all data.</p>
          <button type="submit" class="act-hard">Delete {id} with its data</button>
        </form>
      </details>
    </div>
  );
}
