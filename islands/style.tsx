/**
 * The style guide at `/style`, which shows the shared colours, buttons, fields, tabs, time bar,
 * plots, table and placeholders in their states. Add new shared controls here.
 */
import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { QuietButton, SecondaryButton } from "../components/buttons.tsx";
import { DataTable } from "../components/data_table.tsx";
import { DeclaredFields, FoldedFields } from "../components/declared_field.tsx";
import { ownerClass } from "../components/owner.tsx";
import { ProblemNote } from "../components/problem_note.tsx";
import { EmptyState, LoadingState, ProgressState } from "../components/states.tsx";
import { Tabs } from "../components/tabs.tsx";
import { TimeBar, type TimeMark } from "../components/time_bar.tsx";
import { TimePlots } from "../components/plots/time_plots.tsx";
import { defaultsOf, type FieldDeclaration } from "../contract/forms/fields.ts";
import { formatCount, formatMs } from "../lib/text/format.ts";

const FIELDS: readonly FieldDeclaration[] = [
  {
    name: "nodes",
    label: "Nodes",
    why: "Node processes to start",
    input: { kind: "number", isWhole: true, least: 1, most: 32 },
    default: "5",
  },
  {
    name: "timeoutMs",
    label: "Timeout",
    unit: "ms",
    why: "How long a request may take",
    input: { kind: "number", isWhole: true, least: 10, most: 60_000 },
    default: "2000",
  },
  {
    name: "coordinator",
    label: "Coordinator",
    why: "Which node carries a request out",
    input: { kind: "choice", options: ["first", "random", "fastest"] },
    default: "first",
  },
  {
    name: "sloppy",
    label: "Sloppy quorum",
    why: "Stand-ins take the place of failed owners",
    input: { kind: "flag" },
    default: "true",
  },
  {
    name: "latency",
    label: "Latency",
    unit: "ms",
    why: "Of messages between nodes, such as 10 or uniform(0,20)",
    input: { kind: "text" },
    default: "exp(1)",
  },
  {
    name: "repairs",
    label: "Repairs",
    why: "One line in the plot for each",
    input: { kind: "choices", options: ["read-repair", "hints", "anti-entropy"] },
    default: "hints",
  },
];

const COLOURS = [
  ["paper", "background"],
  ["paper-2", "raised areas, code"],
  ["ink", "text"],
  ["ink-2", "explanations"],
  ["line", "lines"],
  ["accent", "links, main buttons"],
  ["good", "running, passed"],
  ["warn", "paused, take care"],
  ["bad", "failed, deletes data"],
  ["get", "gets"],
  ["put", "puts"],
] as const;

export default function StylePage() {
  return (
    <>
      <header class="lede">
        <h1>Style</h1>
        <p>
          The parts that all pages share, in each of their states. Colours have a meaning, and are
          never the only sign of it. The pages follow the system’s light or dark theme.
        </p>
      </header>
      <Part title="Colours">
        <ul class="plain colours">
          {COLOURS.map(([name, meaning]) => (
            <li key={name}>
              <svg class="colour" width="100%" height="36" aria-hidden="true">
                <rect width="100%" height="36" fill={`var(--${name})`} />
              </svg>
              <code>{name}</code> <small>{meaning}</small>
            </li>
          ))}
          <li>
            <svg class="colour" width="100%" height="36" aria-hidden="true">
              {Array.from({ length: 8 }, (_, i) => (
                <rect
                  key={i}
                  class={`owner-fill ${ownerClass(i)}`}
                  x={`${i * 12.5}%`}
                  width="12.5%"
                  height="36"
                />
              ))}
            </svg>
            <code>o0</code> to <code>o7</code> <small>nodes or versions, lines of plots</small>
          </li>
        </ul>
      </Part>
      <Part title="Buttons">
        <div class="buttons">
          <button type="button">Main action</button>
          <SecondaryButton>Other action</SecondaryButton>
          <button type="button" class="act-hard">Deletes data</button>
          <QuietButton>In passing</QuietButton>
          <button type="button" aria-busy="true">Busy</button>
          <button type="button" disabled>Not possible</button>
        </div>
      </Part>
      <FieldsPart />
      <TabsPart />
      <TimeBarPart />
      <TimePlotsPart />
      <Part title="Table">
        <DataTable
          label="Latencies"
          columns={["operation", "mean, ms", "p99, ms"]}
          rows={[["get", 4.912, 19.2], ["put", 14.803, 27.6], ["delete", null, null]]}
        />
      </Part>
      <Part title="States">
        <div class="states">
          <EmptyState title="No runs yet">Choose an experiment and run it.</EmptyState>
          <LoadingState>Starting the nodes</LoadingState>
          <ProgressState label="Progress of table-1" share={0.4}>
            2 of 5 points, about 12 s left
          </ProgressState>
          <ProblemNote
            problem={{
              type: "about:blank",
              status: 503,
              title: "Too few nodes answered",
              needed: 2,
              got: 1,
              unreachable: ["n3"],
            }}
          />
        </div>
      </Part>
    </>
  );
}

function Part(
  { title, children }: { readonly title: string; readonly children: ComponentChildren },
) {
  const id = title.toLowerCase();
  return (
    <section class="style-part" aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </section>
  );
}

function FieldsPart() {
  const values = useSignal({ ...defaultsOf(FIELDS), nodes: "50" });
  const props = {
    values: values.value,
    errors: { nodes: "must be a whole number from 1 to 32: it is '50'" },
    onValue: (name: string, value: string) => values.value = { ...values.value, [name]: value },
  };
  return (
    <Part title="Fields">
      <DeclaredFields {...props} fields={FIELDS.slice(0, 4)} />
      <FoldedFields {...props} title="Network and repair" fields={FIELDS.slice(4)} />
    </Part>
  );
}

function TabsPart() {
  const selected = useSignal("plots");
  return (
    <Part title="Tabs">
      <Tabs
        label="Parts of a report"
        selected={selected.value}
        onSelect={(id) => selected.value = id}
        tabs={[
          { id: "plots", title: "Plots", content: <p>Arrow keys, Home and End select a tab.</p> },
          { id: "data", title: "Data", content: <p>Only the selected panel is shown.</p> },
          { id: "checks", title: "Checks", content: <p>Without scripts all panels are shown.</p> },
        ]}
      />
    </Part>
  );
}

const STEPS = [0, 300, 310, 325, 2_000, 2_010, 3_000, 4_000];
const MARKS: readonly TimeMark[] = [
  { at: 300, kind: "write", text: "Ann writes", version: 1 },
  { at: 325, kind: "trouble", text: "n3 crashes" },
  { at: 2_000, kind: "read", text: "Bob reads" },
  { at: 3_000, kind: "repair", text: "n3 runs again" },
];

/** Shows the time bar. There is no run, so Play only toggles the button. */
function TimeBarPart() {
  const at = useSignal(310);
  const isPlaying = useSignal(false);
  return (
    <Part title="Time">
      <TimeBar
        steps={STEPS}
        marks={MARKS}
        at={at.value}
        now={formatMs(at.value)}
        isPlaying={isPlaying.value}
        onToggle={() => isPlaying.value = !isPlaying.value}
        onSeek={(to) => at.value = to}
      />
    </Part>
  );
}

/** Shows the time plots with two minutes of made-up data. */
function TimePlotsPart() {
  const from = Date.UTC(2026, 0, 1, 12);
  const seconds = Array.from({ length: 121 }, (_, i) => i);
  const isDown = (second: number) => second >= 40 && second < 80;
  const latency = seconds.map((second) => (isDown(second) ? 9 : 4) + Math.sin(second / 3));
  return (
    <Part title="Plots over time">
      <TimePlots
        label="An example over time"
        times={seconds.map((second) => from + second * 1_000)}
        from={from}
        to={from + 120_000}
        markers={[
          { at: from + 40_000, kind: "fault", text: "n3 crashed" },
          { at: from + 80_000, kind: "healed", text: "n3 runs again" },
          { at: from + 100_000, kind: "membership", text: "n6 joins" },
        ]}
        plots={[
          {
            format: formatMs,
            isLog: true,
            lines: [
              { label: "p50", kind: "first", values: latency },
              { label: "p99", kind: "second", values: latency.map((ms) => ms * 8) },
            ],
          },
          {
            format: formatCount,
            lines: [{
              label: "failed/s",
              kind: "bad",
              values: seconds.map((second) => isDown(second) ? 2 + second % 5 : 0),
            }],
          },
        ]}
      />
    </Part>
  );
}
