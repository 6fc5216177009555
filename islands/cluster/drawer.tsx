/**
 * The drawer shows the details of the selected node, key, range or request. With nothing selected,
 * it lists the nodes. In a narrow window it slides up from the bottom, except for a node, whose
 * menu it would cover.
 */
import type { ComponentChildren } from "preact";
import { QuietButton } from "../../components/buttons.tsx";
import { Swatch } from "../../components/owner.tsx";
import type { ClusterModel, ModelProps, Selection } from "./cluster_model.ts";
import { KeyDetails } from "./keys/key_details.tsx";
import { NodeDetails, NodeForm } from "./nodes/node_panel.tsx";
import { NodeList } from "./nodes/node_list.tsx";
import { RangeDetails } from "./range_details.tsx";
import { RequestTimes } from "./requests/request_times.tsx";
import { StateMark } from "./nodes/node_figures.tsx";

export function Drawer({ model }: ModelProps) {
  const selection = model.selection.value;
  const { nodes } = model.cluster.value;
  return (
    <aside
      class={`drawer drawer-${selection?.kind ?? "closed"}`}
      id="drawer"
      aria-label="What is selected"
    >
      {selection === null
        ? (
          <>
            <h2>Nodes</h2>
            <NodeList model={model} />
            <p class="small js-only">
              Select a node, a key or a request to see more of it here.
            </p>
          </>
        )
        : <Selected model={model} selection={selection} />}
      {model.connection.value === "static" && (
        <div class="no-js-only">
          {nodes.map((node) => <NodeForm key={node.id} model={model} node={node} />)}
        </div>
      )}
    </aside>
  );
}

function Selected({ model, selection }: ModelProps & { readonly selection: Selection }) {
  const { title, content } = view(model, selection);
  return (
    <>
      <div class="spread drawer-head">
        <h2>{title}</h2>
        <QuietButton
          class="js-only"
          aria-label="Close what is selected"
          onClick={() => model.selection.value = null}
        >
          Close
        </QuietButton>
      </div>
      {content}
    </>
  );
}

function view(
  model: ClusterModel,
  selection: Selection,
): { title: ComponentChildren; content: ComponentChildren } {
  switch (selection.kind) {
    case "node": {
      const node = model.selectedNode.value;
      return node === null
        ? { title: selection.id, content: <p class="small">It is no member any more.</p> }
        : {
          title: (
            <>
              <Swatch index={node.mark} /> {node.id} <StateMark node={node} />
            </>
          ),
          content: <NodeDetails model={model} node={node} />,
        };
    }
    case "key":
      return { title: selection.key, content: <KeyDetails model={model} /> };
    case "range":
      return {
        title: `Partition ${selection.range}`,
        content: <RangeDetails model={model} range={selection.range} />,
      };
    case "request":
      return {
        title: `${selection.timing.method} ${selection.timing.key}`,
        content: <RequestTimes timing={selection.timing} />,
      };
  }
}
