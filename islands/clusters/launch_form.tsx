/**
 * The form that starts a cluster. It is a plain HTML form, so it works without scripts. With
 * scripts, presets fill it without a reload, and the explanation of the settings updates as the
 * user types.
 */
import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { DeclaredFields, FoldedFields } from "../../components/declared_field.tsx";
import { ProblemNote } from "../../components/problem_note.tsx";
import type { Problem } from "../../contract/api.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import {
  FIRST_FIELDS,
  FOLDED_FIELDS,
  LAUNCH_FIELDS,
  launchBodyOf,
  launchCommandOf,
  launchErrorsOf,
} from "../../contract/forms/launch_fields.ts";
import { troubleOf } from "./launch_trouble.ts";
import { PRESETS, presetValues } from "../../contract/forms/presets.ts";
import { explainQuorum } from "../../components/quorum.ts";

interface LaunchFormProps {
  /** The form's initial values. If the server has rejected them, `problem` says why. */
  readonly checked: FieldValues;
  readonly problem: Problem | null;
}

export function LaunchForm({ checked, problem }: LaunchFormProps) {
  const values = useSignal(checked);
  const busy = useSignal(false);
  const current = values.value;
  const form = useRef<HTMLFormElement>(null);
  useEffect(() => {
    if (problem === null) return;
    // After a rejection, the focus goes to the first invalid field, or else to the report beside
    // the button.
    form.current?.querySelector<HTMLElement>("[aria-invalid], .launch-report")?.focus();
  }, []);
  const found = launchErrorsOf(problem);
  // The server's error for a field is shown only until the user changes that field.
  const unchanged = Object.entries(found).filter(([name]) => current[name] === checked[name]);
  const shared = {
    values: current,
    errors: { ...troubleOf(current).errors, ...Object.fromEntries(unchanged) },
    onValue: (name: string, value: string) => values.value = { ...values.value, [name]: value },
  };
  const isAtFields = Object.keys(found).length > 0 &&
    Object.keys(found).every((name) => LAUNCH_FIELDS.some((field) => field.name === name));
  return (
    <form
      ref={form}
      class="launch"
      method="post"
      action="/clusters"
      noValidate
      onSubmit={() => busy.value = true}
    >
      <Presets onPick={(id) => values.value = { ...presetValues(id), name: current.name ?? "" }} />
      <DeclaredFields {...shared} fields={FIRST_FIELDS} />
      <QuorumNote values={current} />
      {FOLDED_FIELDS.map(([group, fields]) => (
        <FoldedFields key={group} {...shared} title={group} fields={fields} />
      ))}
      <div class="launch-report" tabIndex={-1}>
        {isAtFields
          ? (
            <p class="problem" role="alert">
              <strong>The cluster was not started.</strong> See the marked fields.
            </p>
          )
          : <ProblemNote problem={problem} />}
      </div>
      <div class="launch-submit">
        <button type="submit" aria-busy={busy.value}>
          {busy.value ? "Starting" : "Start the cluster"}
        </button>
      </div>
      <Export values={current} />
    </form>
  );
}

/** Lists the presets as links, so that they work without scripts. */
function Presets({ onPick }: { readonly onPick: (id: string) => void }) {
  return (
    <ul class="plain presets" aria-label="Presets">
      {PRESETS.map((preset) => (
        <li key={preset.id}>
          <a
            href={`/clusters?preset=${preset.id}#start`}
            onClick={(event) => {
              event.preventDefault();
              onPick(preset.id);
            }}
          >
            {preset.label}
          </a>
          <small>
            {preset.why}
            {preset.load !== undefined && (
              <>
                {" "}Its load is filled in too. Results:{" "}
                <a href={`/experiments/${preset.load.experiment}`}>{preset.load.experiment}</a>.
              </>
            )}
          </small>
        </li>
      ))}
    </ul>
  );
}

function QuorumNote({ values }: { readonly values: FieldValues }) {
  const { n, r, w, nodes } = values;
  const meaning = explainQuorum(Number(n), Number(r), Number(w), Number(nodes) || undefined);
  if (meaning === null) {
    return (
      <p class="quorum quorum-wrong" role="status">
        R and W must be from 1 to N.
      </p>
    );
  }
  const { impossible, warnings } = troubleOf(values);
  if (impossible !== null) {
    return <p class="quorum quorum-wrong" role="status">No request could succeed: {impossible}.</p>;
  }
  return (
    <p class={`quorum ${meaning.overlapping ? "quorum-meets" : "quorum-misses"}`} role="status">
      <strong>{meaning.rule}.</strong> {meaning.meaning} {meaning.failures} {warnings.join(" ")}
    </p>
  );
}

function Export({ values }: { readonly values: FieldValues }) {
  const body = launchBodyOf(values);
  return (
    <details class="export">
      <summary>The same cluster as a command, and as JSON</summary>
      <p class="small">In a terminal, in the project’s directory:</p>
      <pre class="curl" tabIndex={0} aria-label="Command">{launchCommandOf(body)}</pre>
      <p class="small">
        As the body of <code>POST /api/clusters</code>:
      </p>
      <pre class="curl" tabIndex={0} aria-label="JSON">{JSON.stringify(body, null, 2)}</pre>
    </details>
  );
}
