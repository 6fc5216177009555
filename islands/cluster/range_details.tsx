/** Shows one partition of the ring: how much of the hash space it covers, and its owners. */
import { Swatch } from "../../components/owner.tsx";
import { formatShare } from "../../lib/text/format.ts";
import type { ModelProps } from "./cluster_model.ts";

export function RangeDetails({ model, range }: ModelProps & { readonly range: number }) {
  const ring = model.ring.value;
  if (ring === null || range >= ring.rangeCount) {
    return <p class="small">The ring has changed: this partition is gone.</p>;
  }
  const { start, end } = ring.range(range);
  // A former member gets the mark -1, which has a pattern of its own.
  const markOf = (id: string) =>
    model.cluster.value.nodes.find((node) => node.id === id)?.mark ?? -1;
  return (
    <>
      <p class="small">
        {formatShare(ring.shareOf(range))} of the hash space, from <code>{start.slice(0, 8)}…</code>
        {" "}
        up to <code>{end.slice(0, 8)}…</code>. Its owners, in the order in which they are asked:
      </p>
      <ol class="plain owners">
        {ring.primaries(range).map((id) => (
          <li key={id}>
            <button type="button" class="node-name" onClick={() => model.select(id)}>
              <Swatch index={markOf(id)} /> {id}
            </button>
          </li>
        ))}
      </ol>
    </>
  );
}
