/** Offers the load runs of the dashboard's other clusters for comparison with the shown run. */
import { useEffect } from "preact/hooks";
import { describeQuorums } from "../../../lib/load/loaded_cluster.ts";
import type { ModelProps } from "../cluster_model.ts";

export function OtherLoads({ model }: ModelProps) {
  const { load } = model;
  const isWanted = model.tab.value === "load" && load.finished.value.length > 0;
  useEffect(() => {
    if (!isWanted) return;
    // The list is refreshed on focus, because the user may have run a load in another browser tab.
    const refresh = () => void load.findOthers();
    refresh();
    addEventListener("focus", refresh);
    return () => removeEventListener("focus", refresh);
  }, [isWanted]);
  if (!isWanted) return null;
  const others = load.others.value;
  if (others.length === 0) {
    return (
      <p class="small js-only">
        To compare clusters, keep this one running and run a load on{" "}
        <a href="/clusters#start">another one</a>.
      </p>
    );
  }
  const compared = load.compared.value;
  return (
    <label class="js-only other-loads">
      Compare with a load of another cluster
      <select
        onChange={({ currentTarget }) =>
          void load.compareOther(others[currentTarget.selectedIndex - 1] ?? null)}
      >
        <option>none</option>
        {others.map(({ cluster, run, name }) => (
          <option
            key={`${cluster.id}/${run}`}
            selected={compared?.cluster.id === cluster.id && compared.run === run}
          >
            {cluster.id}: {name} ({describeQuorums(cluster)})
          </option>
        ))}
      </select>
    </label>
  );
}
