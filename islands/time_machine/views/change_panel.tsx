/**
 * The "Change" tab, where the user adds requests and faults at the current time. Each edit can be
 * undone.
 */
import { useSignal } from "@preact/signals";
import { QuietButton, SecondaryButton } from "../../../components/buttons.tsx";
import { DurationInput, SelectField } from "../../../components/fields.tsx";
import { ActButtons } from "../../../components/stage/node_menu.tsx";
import { formatInstant, formatMs } from "../../../lib/text/format.ts";
import { timedActs } from "./node_acts.ts";
import { delayMessage, dropMessage, FAULT_MS } from "../edits.ts";
import { messageAt } from "../messages.ts";
import type { RunProps, TimeMachine } from "../time_machine.ts";
import type { MessageLeg } from "../../../lib/random/latency.ts";
import { durationMs } from "../../../lib/random/duration.ts";
import { type Act, ACTS, ACTS_WITH_VALUE } from "../../../lib/simulation/workload/workload_plan.ts";

const DELAY_MS = 50;

export function ChangePanel({ machine, run }: RunProps) {
  const past = machine.past.value;
  const node = machine.node.value ?? run.processes[1] ?? "";
  return (
    <div class="change-run">
      <div class="change-fields">
        <TimeField machine={machine} run={run} />
        <SelectField
          label="Node"
          value={node}
          options={run.processes.slice(1)}
          onValue={(id) => machine.node.value = id}
        />
      </div>
      <RequestForm machine={machine} node={node} />
      <Disturb machine={machine} run={run} node={node} />
      <label class="check">
        <input
          type="checkbox"
          checked={machine.forking.value}
          onChange={(event) => machine.forking.value = event.currentTarget.checked}
        />
        <span>Keep this run beside the changed one, to compare them</span>
      </label>
      {past.length > 0 && (
        <SecondaryButton onClick={() => machine.undo()}>Undo the last change</SecondaryButton>
      )}
    </div>
  );
}

/** An input that shows the current time in the run, and jumps to a time that the user types. */
export function TimeField({ machine, run }: RunProps) {
  const typed = useSignal<string | null>(null);
  const endMs = run.shownUntil / 1_000;
  const isValid = (text: string) => durationMs(text) >= 0 && durationMs(text) <= endMs;
  const isWrong = typed.value !== null && !isValid(typed.value);
  return (
    <label>
      At, ms
      <input
        type="text"
        autoComplete="off"
        value={typed.value ?? `${Math.round(machine.at.value) / 1_000}`}
        aria-invalid={isWrong ? true : undefined}
        onFocus={() => machine.playing.value = false}
        onBlur={() => typed.value = null}
        onInput={({ currentTarget: { value } }) => {
          typed.value = value;
          if (isValid(value)) machine.goTo(durationMs(value) * 1_000);
        }}
      />
      {isWrong && <small>Enter a time from 0 to {Math.floor(endMs)} ms.</small>}
    </label>
  );
}

export function FaultDuration({ onValue }: { readonly onValue: (ms: number) => void }) {
  return (
    <label>
      For, ms
      <DurationInput initialMs={FAULT_MS} maxMs={60_000} onValue={onValue} />
    </label>
  );
}

function Disturb({ machine, run, node }: RunProps & { readonly node: string }) {
  const duration = useSignal(FAULT_MS);
  const acts = timedActs(machine, run, () => true, duration.value);
  return (
    <fieldset>
      <legend>Disturb {node}</legend>
      <div class="change-fields">
        <FaultDuration onValue={(ms) => duration.value = ms} />
      </div>
      <div class="buttons">
        <ActButtons
          id={node}
          acts={acts}
          buttonOf={(act) => ({ type: "button", onClick: () => acts.apply(act, node) })}
        />
      </div>
    </fieldset>
  );
}

function RequestForm({ machine, node }: { readonly machine: TimeMachine; readonly node: string }) {
  const act = useSignal<Act>("put");
  const key = useSignal("cart");
  const item = useSignal("");
  const writes = ACTS_WITH_VALUE.includes(act.value);
  return (
    <fieldset>
      <legend>Send a request to {node}</legend>
      <div class="change-fields change-request">
        <SelectField
          label="Request"
          value={act.value}
          options={ACTS}
          onValue={(chosen) => act.value = chosen}
        />
        <label>
          Key
          <input
            type="text"
            maxLength={256}
            value={key.value}
            onInput={(event) => key.value = event.currentTarget.value}
          />
        </label>
        <label>
          Item
          <input
            type="text"
            maxLength={40}
            placeholder={writes ? "optional" : ""}
            disabled={!writes}
            value={writes ? item.value : ""}
            onInput={(event) => item.value = event.currentTarget.value}
          />
        </label>
      </div>
      <SecondaryButton
        disabled={key.value === ""}
        onClick={() =>
          machine.addRequest(act.value, key.value, node, writes ? item.value.trim() : "")}
      >
        Send
      </SecondaryButton>
    </fieldset>
  );
}

/** Describes the selected message and its causes, with buttons to lose or delay it. */
export function MessagePanel({ machine, run }: RunProps) {
  const selected = machine.message.value;
  if (selected === null) return null;
  const message = messageAt(run.messages, selected.message);
  const from = run.processes[message.from] ?? "";
  const to = run.processes[message.to] ?? "";
  const { story } = selected;
  const duration = Number.isFinite(message.endedAt)
    ? `It took ${formatMs((message.endedAt - message.sentAt) / 1_000)}.`
    : "It never arrived.";
  const outcome = typeof story?.lost === "string" ? `Lost: ${story.lost}.` : duration;
  const leg = legOf(message);
  const place = { from, to, leg, sentAt: message.sentAt };
  return (
    <section class="message-story is-message" aria-label="The selected message">
      <h2>
        {from} to {to}
      </h2>
      <p>{story?.text ?? <span aria-busy="true">Reading</span>}</p>
      <p class="small">
        Sent at {formatInstant(message.sentAt)}. {outcome}
      </p>
      {story !== null && story.causes.length > 0 && (
        <>
          <h3>Because</h3>
          <ol class="causes">
            {story.causes.map(({ at, text }, i) => (
              <li key={i}>
                <QuietButton onClick={() => machine.goTo(at)}>
                  {formatInstant(at)}
                </QuietButton>{" "}
                {text}
              </li>
            ))}
          </ol>
        </>
      )}
      <div class="buttons">
        <SecondaryButton onClick={() => machine.addFault(dropMessage(place))}>
          Lose it
        </SecondaryButton>
        <SecondaryButton onClick={() => machine.addFault(delayMessage(place, DELAY_MS))}>
          Delay it by {DELAY_MS} ms
        </SecondaryButton>
        <QuietButton onClick={() => machine.selectMessage(null)}>Close</QuietButton>
      </div>
    </section>
  );
}

function legOf({ kind, isReply }: ReturnType<typeof messageAt>): MessageLeg {
  if (kind === "put") return isReply ? "A" : "W";
  if (kind === "get") return isReply ? "S" : "R";
  return "other";
}
