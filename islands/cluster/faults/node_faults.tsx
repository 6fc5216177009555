/** Faults of the selected node: those that are active, and the most common ones to inject. */
import type { FaultOrder, NodeView } from "../../../contract/api.ts";
import type { ClusterModel } from "../cluster_model.ts";
import { FaultItem } from "./faults_tab.tsx";

interface QuickFault {
  readonly label: string;
  readonly why: string;
  readonly order: Pick<FaultOrder, "kind" | "ms">;
}

const QUICK: readonly QuickFault[] = [
  { label: "Cut off", why: "no message between it and any other node", order: { kind: "cut" } },
  {
    label: "Slow disk",
    why: "each access takes 100 ms longer",
    order: { kind: "slow-disk", ms: 100 },
  },
  { label: "Full disk", why: "it stores nothing, but still reads", order: { kind: "full-disk" } },
];

export function NodeFaults(
  { model, node }: { readonly model: ClusterModel; readonly node: NodeView },
) {
  const { faults, cluster } = model;
  const { id } = node;
  const active = cluster.value.faults.filter((fault) => fault.node === id || fault.peer === id);
  return (
    <>
      <p class="small acts-title">Inject a fault:</p>
      {active.length > 0 && (
        <ul class="active-faults">
          {active.map((fault) => <FaultItem key={fault.id} model={model} fault={fault} />)}
        </ul>
      )}
      <div class="acts">
        {QUICK.map(({ label, why, order }) => (
          <form
            key={label}
            method="post"
            action={`/clusters/${cluster.value.id}/faults`}
            onSubmit={(event) => {
              event.preventDefault();
              void faults.begin({ ...order, node: id });
            }}
          >
            {Object.entries({ ...order, node: id }).map(([name, value]) => (
              <input key={name} type="hidden" name={name} value={value} />
            ))}
            <button
              type="submit"
              class="act"
              disabled={faults.isBusy.value ||
                active.some(({ kind, peer }) => kind === order.kind && peer === undefined)}
              aria-label={`${label} ${id}`}
            >
              {label}
            </button>
            <span>{why}</span>
          </form>
        ))}
      </div>
      <p class="small js-only">
        <button
          type="button"
          class="quiet"
          onClick={() => {
            faults.change({ kind: "cut", node: id });
            model.tab.value = "faults";
          }}
        >
          Between {id} and one other node …
        </button>
      </p>
    </>
  );
}
