/**
 * The figures that are shown for a node, each with its explanation, in the table of nodes and in
 * the drawer.
 */
import type { ComponentChildren } from "preact";
import { formatPhi } from "../../../lib/dynamo/gossip/down_cause.ts";
import type { NodeStatus, NodeView } from "../../../contract/api.ts";
import { formatBytes, formatCount, formatDuration, formatShare } from "../../../lib/text/format.ts";
import type { ClusterModel } from "../cluster_model.ts";
import { sharesOf } from "../../../components/ring/ring_geometry.ts";
import {
  describeHints,
  describeSuspicion,
  hintsHeld,
  suspicionOf,
} from "../../../contract/cluster/suspicion.ts";
import { stateWord } from "../../../contract/cluster/state_word.ts";
import type { Suspicion } from "../../../contract/cluster/suspicion.ts";

export interface NodeRow {
  readonly node: NodeView;
  /** The node's share of the ring, from 0 to 1. */
  readonly share: number;
  readonly suspicion: Suspicion;
  /** The node's last status, even if it has stopped since. Null if it never sent one. */
  readonly status: NodeStatus | null;
  /**
   * The node's status if it is running, or else null. Figures that would be out of date use this
   * one.
   */
  readonly current: NodeStatus | null;
}

interface NodeFigure {
  readonly name: string;
  readonly why: string;
  /** True if the table of nodes has a column for this figure. The drawer shows all figures. */
  readonly inTable?: boolean;
  readonly cell: (row: NodeRow) => ComponentChildren;
}

const UNKNOWN = "–";

export const NODE_FIGURES: readonly NodeFigure[] = [
  {
    name: "Phi",
    inTable: true,
    why: "Highest suspicion level among the other nodes; ✕ if at least one believes it is down",
    cell: ({ suspicion }) => <PhiMark suspicion={suspicion} />,
  },
  {
    name: "Ring",
    inTable: true,
    why: "Share of the ring for which the node is first in the preference list",
    cell: ({ share }) => formatShare(share),
  },
  {
    name: "Keys",
    inTable: true,
    why:
      "Number of keys of which it stores a copy, including deleted ones; select it to see how many",
    cell: ({ status }) => status === null ? UNKNOWN : formatCount(status.keys),
  },
  {
    name: "With a value",
    why: "Those of its keys that are not deleted",
    cell: ({ status }) =>
      typeof status?.liveKeys === "number" ? formatCount(status.liveKeys) : UNKNOWN,
  },
  {
    name: "Deleted",
    why: "Those of its keys that have only tombstones, which stay until they are reaped",
    cell: ({ status }) =>
      typeof status?.deletedKeys === "number" ? formatCount(status.deletedKeys) : UNKNOWN,
  },
  {
    name: "Hints",
    inTable: true,
    why: "Writes that it keeps for nodes that are down, until they are back up",
    cell: ({ current }) =>
      current === null ? UNKNOWN : (
        <span title={describeHints(current.hints) ?? undefined}>
          {formatCount(hintsHeld(current.hints))}
        </span>
      ),
  },
  {
    name: "Requests/s",
    why: "Client requests that it coordinates per second",
    cell: ({ current }) => current === null ? UNKNOWN : formatCount(current.servedPerSecond),
  },
  {
    name: "In flight",
    why: "Client requests that it is coordinating now",
    cell: ({ current }) => current === null ? UNKNOWN : formatCount(current.requests.inFlight),
  },
  {
    name: "Failed",
    why: "Client requests that have failed since its process started",
    cell: ({ current }) => current === null ? UNKNOWN : formatCount(current.requests.failed),
  },
  {
    name: "Memory",
    why: "Resident memory of its process",
    cell: ({ current }) => current === null ? UNKNOWN : formatBytes(current.memory.rssBytes),
  },
  {
    name: "Disk",
    why: "Size of its database on disk",
    cell: ({ status }) =>
      typeof status?.bytesOnDisk === "number" ? formatBytes(status.bytesOnDisk) : UNKNOWN,
  },
  {
    name: "Uptime",
    why: "Time since its process started",
    cell: ({ current }) => current === null ? UNKNOWN : formatDuration(current.uptimeMs),
  },
];

export function nodeRows(model: ClusterModel): NodeRow[] {
  const ring = model.ring.value;
  const shares = ring === null ? null : sharesOf(ring);
  const { nodes } = model.cluster.value;
  return nodes.map((node) => ({
    node,
    share: shares?.get(node.id)?.share ?? 0,
    suspicion: suspicionOf(nodes, node.id),
    status: node.status,
    current: node.state === "running" ? node.status : null,
  }));
}

/** Shows a node's phi. A suspected node gets a sign and a colour, and a text for screen readers. */
function PhiMark({ suspicion }: { readonly suspicion: Suspicion }) {
  const { phi } = suspicion;
  const figure = phi === null ? UNKNOWN : formatPhi(phi);
  const description = describeSuspicion(suspicion);
  if (description === null) return <>{figure}</>;
  return (
    <span class="suspected" title={description}>
      <span aria-hidden="true">✕</span> {figure}
      <span class="unseen">, {description}</span>
    </span>
  );
}

const GLYPHS = {
  starting: "◌",
  running: "●",
  paused: "‖",
  stopped: "■",
  killed: "✕",
  crashed: "✕",
  unreachable: "?",
} as const;

/** Shows a node's state as a symbol, a word and a colour. */
export function StateMark({ node }: { readonly node: NodeView }) {
  return (
    <span class={`state state-${node.state}`}>
      <span aria-hidden="true">{GLYPHS[node.state]}</span> {stateWord(node.state)}
    </span>
  );
}
