/** The sandbox: knobs and acts, the running cluster, and its figures. */
import { useComputed, useSignalEffect } from "@preact/signals";
import { formatMs } from "../../../lib/text/format.ts";
import { ClientLog } from "../client_log.tsx";
import { Controls } from "../controls.tsx";
import { useKeys } from "../machine_view.tsx";
import { MessageKinds } from "../message_kinds.tsx";
import { LinkButton } from "../run_panel.tsx";
import { TimeRing } from "../time_ring.tsx";
import type { RunView } from "../timeline/protocol.ts";
import { WhyPanel } from "../why_panel.tsx";
import { figuresOf } from "./figures.ts";
import { describeKnobs } from "./knobs.ts";
import type { Sandbox, Tool } from "./sandbox.ts";

interface SandboxProps {
  readonly sandbox: Sandbox;
  readonly run: RunView;
}

const SLIDERS = [
  { field: "nodes", name: "Nodes", max: 9, about: "in the cluster" },
  { field: "n", name: "N", max: 7, about: "copies of a key" },
  { field: "r", name: "R", max: 7, about: "answers for a read" },
  { field: "w", name: "W", max: 7, about: "answers for a write" },
  { field: "latencyMs", name: "Latency", max: 50, about: "ms between nodes" },
] as const;

const TOOLS: readonly (readonly [Tool, string])[] = [
  ["crash", "crashes or restarts it"],
  ["split", "moves it across a split"],
  ["wipe", "wipes its disk"],
  ["remove", "removes it"],
];

/** The figures are counted again after this much virtual time, µs. */
const COUNT_US = 5_000;
const NOTICE_MS = 6_000;

export function SandboxView({ sandbox, run }: SandboxProps) {
  const { machine } = sandbox;
  useKeys(machine);
  useSignalEffect(() => {
    if (machine.playing.value) sandbox.stayHere();
  });
  const close = () => {
    sandbox.closeWhy();
    document.querySelector<HTMLElement>(".sandbox-figures .is-asked button")?.focus();
  };
  return (
    <div class="sandbox">
      <Controls machine={machine} run={run} isPlain />
      <figure>
        <TimeRing
          machine={machine}
          side="main"
          run={run}
          plain
          onNode={(id) => sandbox.click(id)}
        />
        <Status sandbox={sandbox} />
      </figure>
      <div class="sandbox-tools">
        <KnobPanel sandbox={sandbox} />
        <ActPanel sandbox={sandbox} />
      </div>
      <div class={`sandbox-results ${machine.why.value === null ? "" : "is-explaining"}`}>
        <Figures sandbox={sandbox} run={run} />
        {machine.why.value === null
          ? <ClientLog machine={machine} run={run} linesMax={8} />
          : <WhyPanel machine={machine} onClose={close} />}
        <p class="small time-legend">
          <MessageKinds run={run} />
        </p>
      </div>
    </div>
  );
}

function KnobPanel({ sandbox }: Pick<SandboxProps, "sandbox">) {
  const knobs = sandbox.knobs.value;
  return (
    <div>
      {SLIDERS.map(({ field, name, max, about }) => (
        <div key={field} class="knob">
          <label for={`knob-${field}`}>{name}</label>
          <span id={`about-${field}`}>
            {about}: <b>{knobs[field]}</b>
          </span>
          <input
            id={`knob-${field}`}
            type="range"
            min={1}
            max={max}
            value={knobs[field]}
            aria-describedby={`about-${field}`}
            onInput={(event) => sandbox.turn({ [field]: event.currentTarget.valueAsNumber })}
          />
        </div>
      ))}
      <div class="knob">
        <label>
          <input
            type="checkbox"
            checked={knobs.sloppy}
            aria-describedby="about-sloppy"
            onChange={(event) => sandbox.turn({ sloppy: event.currentTarget.checked })}
          />
          Sloppy
        </label>
        <span id="about-sloppy">stand-ins count too</span>
      </div>
    </div>
  );
}

function ActPanel({ sandbox }: Pick<SandboxProps, "sandbox">) {
  const { machine } = sandbox;
  const isSplit = useComputed(() => sandbox.farSide.length > 0).value;
  const isOver = useComputed(() => sandbox.isOver).value;
  return (
    <div class="sandbox-acts">
      <fieldset>
        <legend>A click on a node</legend>
        {TOOLS.map(([tool, does]) => (
          <label key={tool}>
            <input
              type="radio"
              name="tool"
              checked={sandbox.tool.value === tool}
              onChange={() => sandbox.tool.value = tool}
            />
            {does}
          </label>
        ))}
      </fieldset>
      <div class="buttons">
        <button
          type="button"
          class="secondary"
          onClick={() => isSplit ? sandbox.heal() : sandbox.split()}
        >
          {isSplit ? "Heal the network" : "Split the network"}
        </button>
        <button type="button" class="secondary" onClick={() => sandbox.addNode()}>
          Add a node
        </button>
        <button
          type="button"
          class={isOver ? "" : "secondary"}
          onClick={() => sandbox.startAgain()}
        >
          Start again
        </button>
        <LinkButton machine={machine} />
      </div>
    </div>
  );
}

/** What was refused, that the run is over, or else the next fault, which a knob has kept. */
function Status({ sandbox }: Pick<SandboxProps, "sandbox">) {
  const { machine } = sandbox;
  useSignalEffect(() => {
    if (sandbox.notice.value === null || !machine.playing.value) return undefined;
    const timer = setTimeout(() => sandbox.notice.value = null, NOTICE_MS);
    return () => clearTimeout(timer);
  });
  const text = useComputed(() => {
    if (sandbox.isOver) return "The run is over. Start again without faults, or turn a knob.";
    if (sandbox.notice.value !== null) return sandbox.notice.value;
    const next = machine.main.value?.marks
      .find(({ kind, at }) => at > machine.at.value && (kind === "fault" || kind === "change"));
    return next === undefined ? "" : `Next, at ${formatMs(next.at / 1_000)}: ${next.text}.`;
  });
  return (
    <p class="sandbox-status" role="status">
      {machine.refusal.value ?? text.value}
    </p>
  );
}

/** The previous figures stand still until this run has come as far, and then keep in step with it. */
function Figures({ sandbox, run }: SandboxProps) {
  const { machine } = sandbox;
  const at = useComputed(() => {
    const { now } = sandbox;
    return machine.playing.value ? now - now % COUNT_US : now;
  }).value;
  const previous = sandbox.previous.value;
  const beforeAt = Math.max(at, previous?.at ?? 0);
  const before = previous === null ? null : figuresOf(previous.run, beforeAt);
  const time = (us: number) => <small>{(us / 1e6).toFixed(1)} s</small>;
  return (
    <table class="sandbox-figures">
      <caption class={previous === null ? "unseen" : ""}>
        {previous === null ? "Figures" : `Before: ${describeKnobs(previous.knobs)}`}
      </caption>
      <thead>
        <tr>
          <th scope="col">So far</th>
          {before !== null && <th scope="col">Before {time(beforeAt)}</th>}
          <th scope="col">Now {time(at)}</th>
          <td />
        </tr>
      </thead>
      <tbody>
        {figuresOf(run, at).map((figure, i) => (
          <tr
            key={figure.name}
            class={figure.name === sandbox.asked.value.name ? "is-asked" : ""}
            data-figure={figure.name}
          >
            <th scope="row">
              {figure.name} <small>{figure.about}</small>
            </th>
            {before !== null && <td class="is-before">{before[i]?.text}</td>}
            <td class="is-now">{figure.text}</td>
            <td>
              <button
                type="button"
                class="quiet"
                aria-label={`Why? ${figure.name}`}
                disabled={figure.example === undefined}
                onClick={() => sandbox.ask(figure)}
              >
                Why?
              </button>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
