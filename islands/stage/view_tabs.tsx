/**
 * Shows the five views as tabs above the time bar, and the panel that some views have beside their
 * picture.
 */
import type { FunctionComponent } from "preact";
import { useMemo } from "preact/hooks";
import { type View, VIEW_TITLES } from "../../components/stage/views.ts";
import { Tabs } from "../../components/tabs.tsx";
import { RunBar } from "../pictures/run_bar.tsx";
import { CART } from "../time_machine/client_names.ts";
import type { RunView, Side } from "../time_machine/protocol.ts";
import { storyOf } from "../time_machine/story.ts";
import { Sides } from "../time_machine/views/machine_view.tsx";
import { KeyChoice, RunStage } from "../time_machine/views/run_stage.tsx";
import { ClocksPanel, ClocksPicture } from "./clocks_view.tsx";
import { GossipPanel, GossipPicture } from "./gossip_view.tsx";
import { HashingPanel, HashingPicture } from "./hashing_view.tsx";
import { TreesPicture } from "./trees_view.tsx";
import { Caption, type ViewProps } from "./view_parts.tsx";

type Part = FunctionComponent<ViewProps>;
type RunViewProps = Pick<ViewProps, "stage" | "run">;

const PARTS: Readonly<Record<View, readonly [picture: Part, panel?: Part]>> = {
  "quorums": [QuorumsPicture],
  "hashing": [HashingPicture, HashingPanel],
  "clocks": [ClocksPicture, ClocksPanel],
  "anti-entropy": [TreesPicture],
  "gossip": [GossipPicture, GossipPanel],
};

export function ViewTabs({ stage, run, hasSpeed }: RunViewProps & { readonly hasSpeed: boolean }) {
  const { machine } = stage;
  const view = stage.view.value;
  const item = machine.shownKey.value ?? CART;
  // Two views have no key selector: hashing has a text field for any key, and gossip concerns no
  // key.
  const hasKeyChoice = view !== "hashing" && view !== "gossip" &&
    !(stage.isOwn.value && item === CART);
  const draw = (side: Side, each: RunView) => (
    <div class="lesson-picture">
      <AtInstant stage={stage} run={each} side={side} Part={PARTS[view][0]} />
    </div>
  );
  const tabs = Object.entries(VIEW_TITLES).map(([id, title]) => ({
    id,
    title,
    content: id === view && (
      <>
        {hasKeyChoice && <KeyChoice machine={machine} />}
        <Sides machine={machine} run={run} draw={draw} />
      </>
    ),
  }));
  return (
    <div class={`views is-${view}`}>
      <Tabs
        label="Protocols"
        tabs={tabs}
        selected={view}
        onSelect={(id) => stage.showView(id as View)}
      />
      <RunBar machine={machine} run={run} view={view} item={item} hasSpeed={hasSpeed} />
    </div>
  );
}

export function ViewPanel(props: RunViewProps) {
  const [, Part] = PARTS[props.stage.view.value];
  return Part === undefined ? null : <AtInstant {...props} side="main" Part={Part} />;
}

/**
 * Renders a view at the current frame. It is its own component, so that the tabs around it are not
 * re-rendered while the run plays.
 */
function AtInstant(
  { Part, ...props }: RunViewProps & { readonly Part: Part; readonly side: Side },
) {
  const { stage, run, side } = props;
  const { machine } = stage;
  const frame = machine.frames[side].value;
  const key = machine.shownKey.value;
  const story = useMemo(() => storyOf(run, key, stage.happenings), [run, key]);
  if (frame === null) return <div class="stage-frame" />;
  const news = story.findLast(({ at }) => at <= frame.at)?.text ?? "";
  const acts = side === "main" ? stage.actsOn(run) : undefined;
  return <Part {...props} frame={frame} item={key ?? CART} acts={acts} news={news} />;
}

function QuorumsPicture({ stage, run, side, acts, news }: ViewProps) {
  return (
    <RunStage
      machine={stage.machine}
      run={run}
      side={side}
      acts={acts}
      onAcceptLoss={acts && (() => stage.acceptLoss())}
      isQuiet
    >
      <Caption>{news}</Caption>
    </RunStage>
  );
}
