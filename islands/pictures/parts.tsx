/**
 * The parts that the pictures of lessons and views share: their props, SVG frame, sliders, nodes
 * and arrows.
 */
import type { ComponentChildren } from "preact";
import { ownerClass } from "../../components/owner.tsx";
import type { Point } from "../../components/ring/ring_geometry.ts";
import { Arrowhead } from "../../components/stage/arrowhead.tsx";
import type { Frame } from "../../lib/simulation/time_machine/frame.ts";
import type { RunView } from "../time_machine/protocol.ts";

export interface Instant {
  readonly run: RunView;
  readonly frame: Frame;
  /** The key that the picture shows. */
  readonly item: string;
}

/** The width of every drawing in SVG units. It is small, so that text stays readable on a phone. */
export const WIDTH = 400;
export const CENTRE = WIDTH / 2;

interface DrawingProps {
  /** A description of what the drawing currently shows, for screen readers. */
  readonly words: string;
  readonly height?: number;
  /** True if the drawing contains buttons, which the role "img" would hide from a screen reader. */
  readonly hasButtons?: boolean;
  readonly children: ComponentChildren;
}

export function Drawing({ words, height = WIDTH, hasButtons, children }: DrawingProps) {
  const box = `0 0 ${WIDTH} ${height}`;
  const role = hasButtons ? "group" : "img";
  return (
    <svg
      class="plot drawing"
      viewBox={box}
      preserveAspectRatio="xMidYMin"
      role={role}
      aria-label={words}
    >
      {children}
    </svg>
  );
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
        value={values.findIndex((each) => each >= value)}
        onInput={(event) => onValue(values[event.currentTarget.valueAsNumber] ?? value)}
      />
    </label>
  );
}

/** Returns the integers from `first` to `last`, inclusive. */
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

/** Draws the path `d` with an arrowhead at `to`, which points away from `from`. */
export function Arrow({ d, from, to }: { d: string; from: Point; to: Point }) {
  return (
    <g class="picture-arrow">
      <path d={d} pathLength={1} />
      <Arrowhead from={from} to={to} size={12} />
    </g>
  );
}
