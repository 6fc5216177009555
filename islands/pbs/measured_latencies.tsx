/**
 * A form for measured latencies, which the user pastes, opens or drops as a file. They are
 * converted to a latency spec, so that they fit into the page's URL.
 */
import { useSignal } from "@preact/signals";
import { DECIMAL_MARKS, TIME_SPANS } from "../../lib/tables/measurements.ts";
import { readChosenFile } from "../../lib/file_text.ts";
import type { FieldValues } from "../../contract/forms/fields.ts";
import { latencyFromSamples } from "./measured_samples.ts";
import { useId } from "preact/hooks";

interface MeasuredLatenciesProps {
  readonly title?: string;
  readonly error: string | null;
  /** The server's summary of the samples that a browser without scripts has posted, or null. */
  readonly summary: string | null;
  readonly onSpec: (latency: string) => void;
}

const UNITS: readonly string[] = ["ms", "µs", "ns", "s"];
const EXAMPLE = "W,A,R,S\n2.1,0.4,0.3,0.4\n9.8,0.5,0.4,0.6";

export function MeasuredLatencies(
  { title = "Use your own measurements", error, summary, onSpec }: MeasuredLatenciesProps,
) {
  const why = useId();
  const text = useSignal("");
  const fields = useSignal<FieldValues>({});
  const summaryText = useSignal(summary);
  const problem = useSignal(error);
  const read = () => {
    const found = latencyFromSamples(text.value, fields.value);
    summaryText.value = "summary" in found ? found.summary : null;
    problem.value = "error" in found ? found.error : null;
    if ("latency" in found) onSpec(found.latency);
  };
  const readFile = async (file: File | undefined) => {
    if (file === undefined) return;
    const chosen = await readChosenFile(file, "table");
    if ("error" in chosen) {
      summaryText.value = null;
      problem.value = chosen.error;
      return;
    }
    text.value = chosen.text;
    read();
  };
  const control = (name: string) => ({
    name,
    value: fields.value[name] ?? "",
    onInput: ({ currentTarget }: { readonly currentTarget: { readonly value: string } }) => {
      fields.value = { ...fields.value, [name]: currentTarget.value };
    },
    onChange: () => text.value !== "" && read(),
  });
  const choice = (
    name: string,
    label: string,
    options: readonly string[],
    unset = "as in the file",
  ) => (
    <label>
      {label}
      <select {...control(name)}>
        <option value="">{unset}</option>
        {options.map((each) => <option key={each} value={each}>{each}</option>)}
      </select>
    </label>
  );
  return (
    <details
      class="more measured"
      open={(problem.value ?? summaryText.value) !== null || undefined}
    >
      <summary>{title}</summary>
      <form
        method="post"
        action="/pbs"
        onSubmit={(event) => {
          event.preventDefault();
          read();
        }}
        onDragOver={(event) => event.preventDefault()}
        onDrop={(event) => {
          event.preventDefault();
          void readFile(event.dataTransfer?.files[0]);
        }}
      >
        <label>
          Latencies of single messages
          <textarea
            name="samples"
            rows={5}
            spellcheck={false}
            placeholder={EXAMPLE}
            value={text.value}
            aria-describedby={why}
            aria-invalid={problem.value === null ? undefined : true}
            onInput={(event) => text.value = event.currentTarget.value}
          />
        </label>
        {problem.value !== null && <p class="field-error" role="alert">{problem.value}</p>}
        {summaryText.value !== null && (
          <p class="samples-read" role="status">{summaryText.value}</p>
        )}
        <small id={why}>
          One column for all messages, or four: W (write request), A (its acknowledgement), R (read
          request), S (its response). The output of ping, wrk, k6, JMeter, nodetool and YCSB works
          too, up to 128 MiB. Paste them, drop a file here, or choose one.
        </small>
        <div class="row measured-acts">
          {choice("unit", "Unit", UNITS)}
          <label>
            Column
            <input type="text" size={12} placeholder="head or number" {...control("column")} />
          </label>
          {choice("decimal", "Decimal mark", DECIMAL_MARKS)}
          {choice("times", "Times", TIME_SPANS, "by format")}
          <label class="js-only">
            File
            <input
              type="file"
              onChange={(event) => void readFile(event.currentTarget.files?.[0])}
            />
          </label>
          <button type="submit" class="secondary">Use these latencies</button>
        </div>
      </form>
    </details>
  );
}
