/** A request, replica by replica. */
import { PlotFrame } from "../../../components/plots/plot_frame.tsx";
import { WaterfallDrawing } from "../../../components/plots/waterfall_drawing.tsx";
import type { ModelProps } from "../cluster_model.ts";
import type { Waterfall } from "../../../components/plots/waterfall.ts";
import { markOf } from "../keys/key_place.tsx";
import { ReplayControls } from "./replay_controls.tsx";

export function RequestFigure(
  { model, waterfall }: ModelProps & { readonly waterfall: Waterfall },
) {
  const nodes = model.cluster.value.nodes;
  const replay = model.replay.value;
  return (
    <PlotFrame
      title={`Answers: ${waterfall.method} ${waterfall.key}`}
      fileName={`${waterfall.method}-waterfall`}
      caption={`One bar per node that was asked. Time starts when the request reached its coordinator, ${waterfall.coordinator}.`}
      columns={["node", "asked at, ms", "answered at, ms", "outcome", "note"]}
      rows={waterfall.bars.map((bar) => [
        bar.node,
        bar.fromMs,
        bar.toMs ?? "",
        bar.outcome,
        bar.note,
      ])}
    >
      <ReplayControls model={model} waterfall={waterfall} />
      <WaterfallDrawing
        waterfall={waterfall}
        atMs={replay?.waterfall === waterfall ? replay.atMs : null}
        indexOf={(id) => Math.max(0, markOf(nodes, id))}
      />
    </PlotFrame>
  );
}
