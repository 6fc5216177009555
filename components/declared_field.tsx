/**
 * Renders form fields from their declarations, each with its label and unit, input, explanation,
 * allowed range and error message. Rarely needed fields go into collapsed groups.
 */
import type { ComponentChildren, JSX } from "preact";
import { useRef } from "preact/hooks";
import {
  changedValues,
  type FieldDeclaration,
  type FieldValues,
} from "../contract/forms/fields.ts";
import { formatCount, plural } from "../lib/text/format.ts";

interface DeclaredFieldProps {
  readonly field: FieldDeclaration;
  readonly value: string;
  readonly error?: string | undefined;
  readonly onValue: (value: string) => void;
}

/**
 * The longest text that fits beside its label. The input of a longer one gets a line of its own.
 */
const ROW_CHARACTERS_MAX = 20;

function helpOf({ field, value }: DeclaredFieldProps): string {
  const { why, input, options } = field;
  const sentences = [options?.[value] === undefined ? why : `${why}: ${options[value]}`];
  if (input.kind === "number") sentences.push(rangeOf(input.least, input.most));
  if (value !== field.default && field.default !== "") sentences.push(`Default: ${field.default}`);
  return sentences.join(". ");
}

function DeclaredField(props: DeclaredFieldProps & { readonly isRow?: boolean }) {
  const { field: { name, label, unit, input }, value, error, isRow } = props;
  const help = helpOf(props);
  const notes = (
    <>
      {error !== undefined && <p class="field-error" id={`${name}-error`}>{error}</p>}
      {/* The help is repeated, because screen readers find a hidden description, but not one in
         a closed <details>. */}
      <small id={`${name}-why`} hidden={isRow}>{help}</small>
      {isRow && (
        <details class="control-help">
          <summary title={help}>
            help<span class="unseen">{` on ${label}`}</span>
          </summary>
          <small>{help}</small>
        </details>
      )}
    </>
  );
  const title = <>{label}{unit !== undefined && <span class="unit">, {unit}</span>}</>;
  const isWide = input.kind === "text" || input.kind === "choices";
  const isLong = input.kind === "text" &&
    Math.max(value.length, props.field.default.length) > ROW_CHARACTERS_MAX;
  const className = isRow
    ? `control ${isLong ? "control-long" : ""}`
    : `field ${isWide ? "field-wide" : ""}`;
  if (input.kind === "choices") {
    return (
      <fieldset class={className} aria-describedby={describedBy(props)}>
        <legend>{title}</legend>
        <input type="hidden" name={name} value="" />
        <CheckBoxes {...props} options={input.options} />
        {notes}
      </fieldset>
    );
  }
  return (
    <div class={className}>
      <label for={`${name}-input`}>{title}</label>
      <Control {...props} />
      {notes}
    </div>
  );
}

const YES_OR_NO = [["true", "yes"], ["false", "no"]];

function Control(props: DeclaredFieldProps) {
  const { field: { name, input, unit }, value, error, onValue } = props;
  const common = {
    id: `${name}-input`,
    name,
    "aria-describedby": describedBy(props),
    "aria-invalid": error === undefined ? undefined : true,
  };
  // A time is entered as text, because a number input would reject the unit in "10 ms".
  if (input.kind === "number" && unit !== "ms") {
    return (
      <input
        {...common}
        type="number"
        min={input.least}
        max={input.most}
        step={input.isWhole ? 1 : "any"}
        value={value}
        onInput={(event) => onValue(event.currentTarget.value)}
      />
    );
  }
  if (input.kind === "choice" || input.kind === "flag") {
    const options = input.kind === "choice" ? input.options.map((each) => [each, each]) : YES_OR_NO;
    return (
      <select
        {...common}
        value={value}
        onChange={(event) => onValue(event.currentTarget.value)}
      >
        {options.map(([option, text]) => (
          <option key={option} value={option} selected={option === value}>{text}</option>
        ))}
      </select>
    );
  }
  return (
    <input
      {...common}
      type="text"
      autoComplete="off"
      autoCapitalize="off"
      spellcheck={false}
      value={value}
      onInput={(event) => onValue(event.currentTarget.value)}
    />
  );
}

function CheckBoxes(
  { field, value, options, onValue }: DeclaredFieldProps & { readonly options: readonly string[] },
) {
  const chosen = value.split(",");
  const toggle = (option: string) =>
    onValue(
      options.filter((each) => (each === option) !== chosen.includes(each)).join(","),
    );
  return (
    <div class="check-boxes">
      {options.map((option) => (
        <label key={option} class="check">
          <input
            type="checkbox"
            name={field.name}
            value={option}
            checked={chosen.includes(option)}
            onChange={() => toggle(option)}
          />
          <span>{option}</span>
        </label>
      ))}
    </div>
  );
}

function describedBy({ field: { name }, error }: DeclaredFieldProps): string {
  return error === undefined ? `${name}-why` : `${name}-error ${name}-why`;
}

function rangeOf(least: number, most: number): string {
  const shown = (value: number) => Number.isInteger(value) ? formatCount(value) : `${value}`;
  return `${shown(least)} to ${shown(most)}`;
}

interface FieldsProps {
  readonly fields: readonly FieldDeclaration[];
  readonly values: FieldValues;
  readonly errors: FieldValues;
  readonly onValue: (name: string, value: string) => void;
}

function renderFields(
  { fields, values, errors, onValue }: FieldsProps,
  isRow: boolean,
): JSX.Element[] {
  return fields.map((field) => (
    <DeclaredField
      key={field.name}
      field={field}
      value={values[field.name] ?? field.default}
      error={errors[field.name]}
      onValue={(value) => onValue(field.name, value)}
      isRow={isRow}
    />
  ));
}

export function DeclaredFields(props: FieldsProps): JSX.Element {
  return <div class="fields">{renderFields(props, false)}</div>;
}

/**
 * A group of settings in the sidebar of a `Frame`: one row for each field, with its help collapsed.
 */
export function FieldRows(props: FieldsProps & { readonly title: string }): JSX.Element {
  return (
    <fieldset>
      <legend>{props.title}</legend>
      {renderFields(props, true)}
    </fieldset>
  );
}

/** A collapsible group of fields, whose summary says how many differ from their defaults. */
export function FoldedFields(
  props: FieldsProps & { readonly title: string; readonly children?: ComponentChildren },
) {
  const { title, fields, values, errors, children } = props;
  const changed = Object.keys(changedValues(fields, values)).length;
  const hasError = fields.some(({ name }) => errors[name] !== undefined);
  // An error opens the group. The ref keeps it open, so that it does not close while the user
  // corrects the error.
  const fold = useRef<HTMLDetailsElement>(null);
  return (
    <details class="more" ref={fold} open={hasError || fold.current?.open}>
      <summary>
        {title}
        {changed > 0 && <span class="small">{` · ${plural(changed, "change")}`}</span>}
      </summary>
      {children}
      <DeclaredFields {...props} />
    </details>
  );
}
