/** What the pictures share: the instant they draw, their frame, knobs, nodes and tokens. */
import type { ComponentChildren } from "preact";
import { ownerClass } from "../../../components/owner.tsx";
import { bandPath, type Point, pointAt, turnOf } from "../../../components/ring/ring_geometry.ts";
import { spanOf } from "../../../components/ring/track_geometry.ts";
import { Arrowhead } from "../../../components/stage/arrowhead.tsx";
import { Ring } from "../../../lib/dynamo/ring/ring.ts";
import type { Token } from "../../../lib/dynamo/ring/ring_state.ts";
import type { Frame } from "../../../lib/simulation/timeline/frame.ts";
import type { RunView } from "../timeline/protocol.ts";

export interface Instant {
  readonly run: RunView;
  readonly frame: Frame;
  /** The key in view. */
  readonly item: string;
}

/** Drawings are this wide, so that their text stays readable on a phone. */
export const WIDTH = 400;
export const CENTRE = WIDTH / 2;

interface DrawingProps {
  /** What the drawing shows at present, for those who cannot see it. */
  readonly words: string;
  readonly height?: number;
  readonly children: ComponentChildren;
}

export function Drawing({ words, height = WIDTH, children }: DrawingProps) {
  const box = `0 0 ${WIDTH} ${height}`;
  return <svg class="plot drawing" viewBox={box} role="img" aria-label={words}>{children}</svg>;
}

interface KnobProps {
  readonly label: string;
  readonly value: number;
  readonly values: readonly number[];
  readonly onValue: (value: number) => void;
}

export function Knob({ label, value, values, onValue }: KnobProps) {
  return (
    <label class="picture-knob">
      {label} = <b>{value}</b>
      <input
        type="range"
        aria-label={label}
        aria-valuetext={`${value}`}
        max={values.length - 1}
        value={values.indexOf(value)}
        onInput={(event) => onValue(values[event.currentTarget.valueAsNumber] ?? value)}
      />
    </label>
  );
}

/** The whole numbers `first` … `last`. */
export function span(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

export function Disc(props: Point & { id: string; mark: number; isDown?: boolean }) {
  const { x, y, id, mark, isDown } = props;
  return (
    <g class={`picture-node ${ownerClass(mark)} ${isDown ? "is-down" : ""}`}>
      <circle cx={x} cy={y} r="16" />
      <text x={x} y={y}>{id}</text>
    </g>
  );
}

/** A line that ends in an arrowhead at `to`, coming from the direction of `from`. */
export function Arrow({ d, from, to }: { d: string; from: Point; to: Point }) {
  return (
    <g class="picture-arrow">
      <path d={d} />
      <Arrowhead from={from} to={to} size={12} />
    </g>
  );
}

/** The ring of these tokens alone: a key belongs to the first one clockwise. */
export function ringOfTokens(tokens: readonly Token[]): Ring {
  const members = [...new Set(tokens.map(({ owner }) => owner))].map((id) => ({ id, weight: 1 }));
  return new Ring({ partitioning: "random-tokens", partitions: 0, tokens, members }, 1);
}

/** More discs would cover each other. */
export const DISCS_MAX = 24;

/** Each range in the colour of the token that ends it, and the tokens while they are few. */
export function TokenRing(
  props: { ring: Ring; ids: readonly string[]; radius: number; down?: readonly string[] },
) {
  const { ring, ids, radius, down = [] } = props;
  const { tokens } = ring.state;
  const arcs = (id: string) =>
    ring.rangesOf(id).map((range) => bandPath(spanOf(ring, range), radius - 6, radius + 6, CENTRE));
  return (
    <>
      {ids.map((id, i) => (
        <path key={id} class={`owner-fill ${ownerClass(i)}`} d={arcs(id).join("")} />
      ))}
      {tokens.length <= DISCS_MAX && tokens.map(({ position, owner }) => (
        <Disc
          key={position}
          {...pointAt(turnOf(position), radius, CENTRE)}
          id={owner}
          mark={ids.indexOf(owner)}
          isDown={down.includes(owner)}
        />
      ))}
    </>
  );
}
