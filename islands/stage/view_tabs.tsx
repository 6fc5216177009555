/** The tabs over the ring, each with its picture, and the panel that a view has beside it. */
import type { FunctionComponent } from "preact";
import { useMemo } from "preact/hooks";
import { Tabs } from "../../components/tabs.tsx";
import { TwoTrees } from "../pictures/merkle.tsx";
import { comparisonsFor, describeTrees, treesOf } from "../pictures/trees.ts";
import { storyOf } from "../time_machine/story.ts";
import { RunStage } from "../time_machine/views/run_stage.tsx";
import { ClocksPanel, ClocksPicture } from "./clocks_view.tsx";
import { GossipPanel, GossipPicture } from "./gossip_view.tsx";
import { HashingPanel, HashingPicture } from "./hashing_view.tsx";
import { CART } from "./scenario.ts";
import { Caption, type ViewProps } from "./view_parts.tsx";
import { type View, VIEWS } from "./views.ts";

type Part = FunctionComponent<ViewProps>;
type RunViewProps = Pick<ViewProps, "stage" | "run" | "acts">;

const PARTS: Readonly<Record<View, readonly [picture: Part, panel?: Part]>> = {
  "quorums": [QuorumsPicture],
  "hashing": [HashingPicture, HashingPanel],
  "clocks": [ClocksPicture, ClocksPanel],
  "anti-entropy": [TreesPicture],
  "gossip": [GossipPicture, GossipPanel],
};

export function ViewTabs(props: RunViewProps) {
  const view = props.stage.view.value;
  const tabs = Object.entries(VIEWS).map(([id, { title }]) => ({
    id,
    title,
    content: id === view && (
      <div class="lesson-picture">
        <AtInstant {...props} Part={PARTS[view][0]} />
      </div>
    ),
  }));
  return (
    <Tabs
      label="Protocols"
      tabs={tabs}
      selected={view}
      onSelect={(id) => props.stage.showView(id as View)}
    />
  );
}

export function ViewPanel(props: RunViewProps) {
  const [, Part] = PARTS[props.stage.view.value];
  return Part === undefined ? null : <AtInstant {...props} Part={Part} />;
}

/** Only this is drawn again while time passes. */
function AtInstant({ Part, ...props }: RunViewProps & { readonly Part: Part }) {
  const { stage: { machine, staging }, run } = props;
  const [frame, key] = [machine.frames.main.value, machine.key.value];
  const story = useMemo(() => storyOf(run, key, staging.value.happenings), [run, key]);
  if (frame === null) return <div class="stage-frame" />;
  const news = story.findLast(({ at }) => at <= frame.at)?.text ?? "";
  return <Part {...props} frame={frame} item={CART} news={news} />;
}

function QuorumsPicture({ stage, run, acts, news }: ViewProps) {
  return (
    <RunStage
      machine={stage.machine}
      run={run}
      acts={acts}
      onAcceptLoss={() => stage.act("accept")}
      about={CART}
    >
      <Caption>{news}</Caption>
    </RunStage>
  );
}

/** Outside a comparison, the news says what has made the trees differ, or equal. */
function TreesPicture(props: ViewProps) {
  const trees = treesOf(props, comparisonsFor(props.run, CART));
  return (
    <>
      <TwoTrees {...props} trees={trees} />
      <Caption>{`${trees.hashCount === 0 ? props.news : ""} ${describeTrees(trees)}`}</Caption>
    </>
  );
}
