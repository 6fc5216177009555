/** Form fields, each with a label, an input and a one-line explanation. */
import { useState } from "preact/hooks";
import { durationMs, inMs } from "../lib/random/duration.ts";

export interface FieldProps<Value> {
  readonly name: string;
  readonly label: string;
  readonly why: string;
  readonly value: Value;
  readonly onValue: (value: Value) => void;
}

/** A form field for an integer. */
export function NumberField(
  props: FieldProps<number> & { readonly min?: number; readonly max: number },
) {
  return (
    <label>
      {props.label}
      <input
        type="number"
        name={props.name}
        required
        min={props.min ?? 1}
        max={props.max}
        step={1}
        value={props.value}
        onInput={(event) => props.onValue(event.currentTarget.valueAsNumber)}
      />
      <small>{props.why}</small>
    </label>
  );
}

interface DurationInputProps {
  readonly name?: string;
  readonly initialMs: number;
  readonly minMs?: number;
  readonly maxMs: number;
  /** The unit of a number that is typed without one. The default is "ms". */
  readonly unit?: "ms" | "s";
  /** Is called with the duration in milliseconds, but only when the typed text is valid. */
  readonly onValue: (ms: number) => void;
}

/** An input for a duration, which may be typed with a unit ("2 s") or without. */
export function DurationInput(props: DurationInputProps) {
  const { name, initialMs, minMs = 1, maxMs, unit = "ms", onValue } = props;
  const inUnit = (ms: number) => ms / inMs(1, unit);
  const [text, setText] = useState(`${inUnit(initialMs)}`);
  const msOf = (given: string) => durationMs(given, unit);
  const isValid = (given: string) => msOf(given) >= minMs && msOf(given) <= maxMs;
  return (
    <input
      type="text"
      name={name}
      required
      autoComplete="off"
      value={text}
      aria-invalid={isValid(text) ? undefined : true}
      onInput={({ currentTarget: input }) => {
        setText(input.value);
        const range = `${inUnit(minMs)} to ${inUnit(maxMs)} ${unit}`;
        const problem = `Enter a time from ${range}, such as 500 ms or 2 s.`;
        input.setCustomValidity(isValid(input.value) ? "" : problem);
        if (isValid(input.value)) onValue(msOf(input.value));
      }}
    />
  );
}

/** An option of a select: a value that is also its label, or a pair of value and label. */
export type Option<Value> = Value | readonly [value: Value, text: string];

interface SelectFieldProps<Value> {
  readonly name?: string;
  readonly label: string;
  readonly why?: string;
  readonly value: Value;
  readonly options: readonly Option<Value>[];
  readonly onValue: (value: Value) => void;
}

export function SelectField<Value extends string>(props: SelectFieldProps<Value>) {
  return (
    <label>
      {props.label}
      <select
        name={props.name}
        value={props.value}
        onChange={(event) => props.onValue(event.currentTarget.value as Value)}
      >
        {props.options.map((option) => {
          const [value, text] = typeof option === "string" ? [option, option] : option;
          return <option key={value} value={value}>{text}</option>;
        })}
      </select>
      {props.why !== undefined && <small>{props.why}</small>}
    </label>
  );
}

/** Returns the options "1" to `max` for a select. */
export function countOptions(max: number): string[] {
  return Array.from({ length: max }, (_, i) => String(i + 1));
}
