/** The time machine's layout: a run's picture, the panels beside it, and the space-time diagram. */
import { untracked, useSignal, useSignalEffect } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { everyFrame } from "../../../components/motion.ts";
import { Tabs } from "../../../components/tabs.tsx";
import { formatMs } from "../../../lib/text/format.ts";
import { type Followed, isShownWith } from "../followed.ts";
import { messagesWithin } from "../messages.ts";
import type { RunView, Side } from "../protocol.ts";
import { type RunProps, TimeMachine } from "../time_machine.ts";
import { ChangePanel, MessagePanel } from "./change_panel.tsx";
import { ClientLog } from "./client_log.tsx";
import { Instant } from "./instant.tsx";
import { connect } from "../../../lib/worker_calls.ts";
import type { TimelineServer } from "../server.ts";
import { BeliefsPanel, KeysPanel, MarksPanel } from "./panels.tsx";
import { type InLesson, RunPanel } from "./run_panel.tsx";
import { SpaceTime } from "./space_time.tsx";
import { WhyPanel } from "./why_panel.tsx";

const SPANS_MS: readonly number[] = [2, 5, 10, 20, 50, 100, 200, 500, 1_000, 5_000];
const SPAN_MS = 20;

/** Creates a time machine and starts its worker. Returns null on the server and without scripts. */
export function createMachine(script: string | null): TimeMachine | null {
  if (typeof document === "undefined" || script === null) return null;
  return new TimeMachine(connect<TimelineServer>(new Worker(script, { type: "module" })).calls);
}

/**
 * Advances the machine on every animation frame while it plays. A paused page requests no animation
 * frames.
 */
export function useTicks(machine: TimeMachine | undefined): void {
  useSignalEffect(() => {
    if (machine?.playing.value) return everyFrame((ms) => machine.tick(Math.max(0, ms)));
    // One last tick shows any frame that arrived just before the pause.
    untracked(() => machine?.tick(0));
    return undefined;
  });
}

interface SidesProps extends RunProps {
  readonly draw: (side: Side, run: RunView) => ComponentChildren;
}

/** Draws the run's picture and, after a fork, the same picture of the other run beside it. */
export function Sides({ machine, run, draw }: SidesProps) {
  const other = machine.other.value;
  if (other === null) return <>{draw("main", run)}</>;
  return (
    <div class="time-sides">
      {([["main", run], ["other", other]] as const).map(([side, each]) => (
        <figure key={side}>
          <figcaption>
            {machine.titles.value[side]}{" "}
            {side === "other" && <QuietButton onClick={() => machine.join()}>Close</QuietButton>}
          </figcaption>
          {draw(side, each)}
        </figure>
      ))}
    </div>
  );
}

interface MachineProps extends RunProps {
  /** The options for a lesson's page. Absent on other pages. */
  readonly lesson?: InLesson;
  /**
   * The picture with its time bar. It is absent in the front page's drawer, which then shows no
   * explanations either.
   */
  readonly picture?: ComponentChildren;
  /** Extra content to show beside the picture, such as a view's panel. */
  readonly aside?: ComponentChildren;
  readonly onCloseWhy?: () => void;
}

/**
 * Lays out the time machine. It reads no signal that changes with each frame, so that only the
 * parts that depend on time are re-rendered while the run plays.
 */
export function MachineView({ machine, run, lesson, picture, aside, onCloseWhy }: MachineProps) {
  const other = machine.other.value;
  const isDrawer = picture === undefined;
  const top = useRef<HTMLDivElement>(null);
  // When a comparison opens, the page scrolls up to the title of its first run.
  useEffect(() => {
    const isAbove = (top.current?.getBoundingClientRect().top ?? 0) < 0;
    if (other !== null && isAbove && !isDrawer) top.current?.scrollIntoView();
  }, [other]);
  return (
    <div ref={top} class={`time-machine ${other === null ? "is-single" : ""}`}>
      {machine.refusal.value !== null && !isDrawer && (
        <p class="problem" role="alert">{machine.refusal.value}</p>
      )}
      {machine.differs.value && (
        <p class="problem" role="status">
          This run differs from the one that was linked: another version of this program made it.
        </p>
      )}
      {machine.releaseNote.value !== null && (
        <p class="problem" role="status">{machine.releaseNote.value}</p>
      )}
      <div class={`time-views ${other === null ? "" : "is-forked"}`}>
        {!isDrawer && <div class="time-picture">{picture}</div>}
        <div class="time-side">
          {!isDrawer && <WhyPanel machine={machine} onClose={onCloseWhy} />}
          <MessagePanel machine={machine} run={run} />
          {aside}
          {lesson?.panel ?? <Panels machine={machine} run={run} lesson={lesson} />}
        </div>
        <div class="time-clients">
          <h2>What clients wrote and read</h2>
          <ClientLog machine={machine} run={run} canFollow={lesson?.panel === undefined} />
        </div>
      </div>
      {lesson?.panel === undefined && <Diagram machine={machine} run={run} />}
    </div>
  );
}

function Panels({ lesson, ...shown }: RunProps & { readonly lesson: InLesson | undefined }) {
  const tab = useSignal(lesson?.firstTab ?? "marks");
  const hasKeys = tab.value === "keys";
  const hasBeliefs = tab.value === "beliefs";
  const tabs = [
    { id: "marks", title: "Events", content: <MarksPanel {...shown} /> },
    { id: "keys", title: "Keys", content: hasKeys && <KeysPanel {...shown} /> },
    { id: "beliefs", title: "Beliefs", content: hasBeliefs && <BeliefsPanel {...shown} /> },
    { id: "change", title: "Change", content: <ChangePanel {...shown} /> },
    { id: "run", title: "Run", content: <RunPanel {...shown} lesson={lesson} /> },
  ];
  return (
    <Tabs
      label="The run"
      // Only lessons have the "Beliefs" tab. Elsewhere, the gossip view shows the same.
      tabs={tabs.filter(({ id }) => id !== "beliefs" || lesson !== undefined)}
      selected={tab.value}
      onSelect={(id) => tab.value = id}
    />
  );
}

function Diagram({ machine, run }: RunProps) {
  const spanMs = useSignal(SPAN_MS);
  const followed = machine.followed.value;
  return (
    <div class="time-diagram">
      {followed !== null
        ? <FollowedHead machine={machine} followed={followed} />
        : (
          <div class="spread time-diagram-head">
            <h2>
              Messages around <Instant machine={machine} />
            </h2>
            <label>
              <span class="unseen">Time shown</span>
              <select
                value={`${spanMs.value}`}
                onChange={(event) => spanMs.value = Number(event.currentTarget.value)}
              >
                {SPANS_MS.map((ms) => (
                  <option key={ms} value={`${ms}`}>{formatMs(ms)} wide</option>
                ))}
              </select>
            </label>
          </div>
        )}
      <SpaceTime machine={machine} run={run} spanUs={spanMs.value * 1_000} />
      <p class="small time-legend">
        Answers are dashed. Choose a message.
      </p>
      <Happened machine={machine} />
      <InFlight machine={machine} run={run} />
    </div>
  );
}

/** Names the request that the diagram covers, and offers the way back to all messages. */
function FollowedHead(
  { machine, followed }: { readonly machine: TimeMachine; readonly followed: Followed },
) {
  const { request: { id, kind, key }, ids, startedAt, endedAt } = followed;
  const play = () => {
    machine.goTo(startedAt);
    machine.playing.value = true;
  };
  return (
    <div class="time-diagram-head time-followed">
      <h2>
        {ids.length > 1 ? "Request" : "Only request"} #{id}: {kind} {key}{" "}
        ({formatMs((endedAt - startedAt) / 1_000)})
      </h2>
      {machine.why.value === null && <QuietButton onClick={play}>Replay it</QuietButton>}
      <QuietButton onClick={() => machine.follow(null)}>Show all messages</QuietButton>
    </div>
  );
}

/** Describes the events at the current time, while the run is paused. */
function Happened({ machine }: { readonly machine: TimeMachine }) {
  return (
    <p class="time-happened" aria-live="polite">
      {!machine.playing.value && machine.happened.value.join("; ")}
    </p>
  );
}

const IN_FLIGHT_MAX = 24;

/**
 * Lists the messages in flight as buttons, for users who cannot click a line in the diagram. The
 * list is hidden while the run plays, because it would change too fast.
 */
function InFlight({ machine, run }: RunProps) {
  if (machine.playing.value) return <p class="in-flight">Pause to choose a message from a list.</p>;
  const at = machine.at.value;
  const isShown = isShownWith(run, machine.followed.value);
  const messages = messagesWithin(run.messages, at, at, IN_FLIGHT_MAX, isShown);
  return (
    <ul class="plain in-flight" aria-label="Messages on their way">
      {messages.map(({ index, from, to, kind }) => (
        <li key={index}>
          <QuietButton
            onClick={() => machine.selectMessage(index)}
          >
            {run.processes[from]} → {run.processes[to]}{" "}
            <span class="small">{run.labels[index] || kind}</span>
          </QuietButton>
        </li>
      ))}
    </ul>
  );
}
