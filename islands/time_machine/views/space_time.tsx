/**
 * A space-time diagram (Lamport, 1978) around the current time. Time runs to the right, each
 * process has a horizontal line, and each message is an arrow from one line to another.
 */
import { useEffect, useRef } from "preact/hooks";
import { chipClass } from "../../../components/stage/chips.tsx";
import { formatInstant } from "../../../lib/text/format.ts";
import { type Ink, inkOf } from "./canvas_ink.ts";
import { drawLabels, type Label } from "./canvas_labels.ts";
import { isShownWith } from "../followed.ts";
import { messagesWithin, type MessageView } from "../messages.ts";
import type { RunView } from "../protocol.ts";
import { Scenes } from "../scene.ts";
import type { RunProps } from "../time_machine.ts";
import { axisTicks } from "../../../components/plots/request_timing.ts";

const LANE_HEIGHT_MAX = 36;
const HEIGHT_MAX = 420;
const TOP = 10;
const AXIS = 24;
const LABELS = 48;
const LABELLED_MAX = 24;
const MESSAGES_SHOWN_MAX = 3_000;
const HIT_DISTANCE = 9;

interface SpaceTimeProps extends RunProps {
  /** The length of time that the diagram covers unless it follows a request, in virtual µs. */
  readonly spanUs: number;
}

export function SpaceTime({ machine, run, ...props }: SpaceTimeProps) {
  const at = machine.at.value;
  const followed = machine.followed.value;
  const selected = machine.message.value?.message ?? null;
  const item = machine.shownKey.value;
  const canvas = useRef<HTMLCanvasElement>(null);
  const lanes = run.processes.length;
  const lane = Math.min(LANE_HEIGHT_MAX, (HEIGHT_MAX - TOP - AXIS) / lanes);
  const height = TOP + lanes * lane + AXIS;
  const from = followed?.from ?? at - props.spanUs / 2;
  const spanUs = followed === null ? props.spanUs : followed.to - from;
  const isShown = isShownWith(run, followed);
  const messages = messagesWithin(run.messages, from, from + spanUs, MESSAGES_SHOWN_MAX, isShown);
  const period = `from ${formatInstant(from)} to ${formatInstant(from + spanUs)}`;
  useEffect(() => {
    const element = canvas.current;
    const context = element?.getContext("2d");
    if (!element || !context) return;
    const { width } = element.getBoundingClientRect();
    element.width = Math.round(width * devicePixelRatio);
    element.height = Math.round(height * devicePixelRatio);
    context.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    draw(context, { run, messages, item, at, selected, spanUs, from, width, lane });
  });
  const pick = (event: MouseEvent) => {
    const { left, top, width } = (event.currentTarget as Element).getBoundingClientRect();
    const place = { x: event.clientX - left, y: event.clientY - top };
    const scale = { from, spanUs, width, lane };
    const found = nearest(messages, place, scale);
    machine.selectMessage(found);
    if (found === null) machine.goTo(timeAt(place.x, scale));
  };
  return (
    <canvas
      ref={canvas}
      class="space-time"
      height={height}
      role="img"
      aria-label={`Messages ${period}${selected === null ? "" : ", one of them selected"}`}
      onClick={pick}
    />
  );
}

interface Scale {
  readonly from: number;
  readonly spanUs: number;
  readonly width: number;
  readonly lane: number;
}

const xOf = (at: number, { from, spanUs, width }: Scale) =>
  LABELS + (at - from) / spanUs * (width - LABELS);
const timeAt = (x: number, { from, spanUs, width }: Scale) =>
  from + Math.max(0, x - LABELS) / (width - LABELS) * spanUs;
const yOf = (process: number, { lane }: Scale) => TOP + (process + 0.5) * lane;

/**
 * Returns the end points of a message's line. A message that is still in flight ends beyond the
 * right edge.
 */
function lineOf(message: MessageView, scale: Scale) {
  const end = Math.min(message.endedAt, scale.from + 2 * scale.spanUs);
  return {
    x1: xOf(message.sentAt, scale),
    y1: yOf(message.from, scale),
    x2: xOf(end, scale),
    y2: yOf(message.to, scale),
  };
}

interface Moment extends Scale {
  readonly run: RunView;
  readonly messages: readonly MessageView[];
  /** The key that the page shows, or null. */
  readonly item: string | null;
  /** The current time in the run, in virtual µs. */
  readonly at: number;
  readonly selected: number | null;
}

function draw(context: CanvasRenderingContext2D, props: Moment): void {
  const { run, messages, at, width, lane, selected } = props;
  const ink = inkOf(context.canvas);
  const style = getComputedStyle(context.canvas);
  const bottom = TOP + run.processes.length * lane;
  context.clearRect(0, 0, width, bottom + AXIS);
  context.font = `12px ${style.fontFamily}`;
  context.textBaseline = "middle";
  run.processes.forEach((id, i) => {
    const y = yOf(i, props);
    context.strokeStyle = ink.line;
    context.beginPath();
    context.moveTo(LABELS, y);
    context.lineTo(width, y);
    context.stroke();
    context.fillStyle = ink.faint;
    if (lane > 10 || i % Math.ceil(12 / lane) === 0) context.fillText(id, 0, y);
  });
  drawAxis(context, props, ink.faint, bottom);
  context.save();
  context.beginPath();
  context.rect(LABELS, 0, width - LABELS, bottom);
  context.clip();
  for (const message of messages) {
    const { x1, y1, x2, y2 } = lineOf(message, props);
    context.strokeStyle = colourOf(message, props, ink, style);
    context.lineWidth = message.index === selected ? 3.5 : 1.3;
    context.globalAlpha = message.sentAt > at ? 0.35 : 1;
    context.setLineDash(message.isReply ? [5, 4] : []);
    context.beginPath();
    context.moveTo(x1, y1);
    context.lineTo(x2, y2);
    context.stroke();
    context.setLineDash([]);
    context.fillStyle = context.strokeStyle;
    if (message.isLost) context.fillText("✗", x2 - 4, (y1 + y2 * 2) / 3);
    else arrowHead(context, x1, y1, x2, y2);
  }
  context.globalAlpha = 1;
  context.strokeStyle = ink.accent;
  context.lineWidth = 2;
  context.beginPath();
  context.moveTo(xOf(at, props), 0);
  context.lineTo(xOf(at, props), bottom);
  context.stroke();
  context.restore();
  drawLabels(context, ink, labelsOf(messages, props), { left: LABELS, right: width });
}

/**
 * Returns a message's colour. As on the stage, it is that of the newest version of the shown key in
 * the message.
 */
function colourOf(
  { index, isLost }: MessageView,
  { run, item }: Moment,
  ink: Ink,
  style: CSSStyleDeclaration,
): string {
  const payload = run.payloads[index];
  if (isLost) return ink.bad;
  if (!payload || (payload.key ?? item) !== item) return ink.background;
  const chip = Scenes.of(run, item).chipOf(Math.max(0, ...payload.writes));
  return style.getPropertyValue(`--${chipClass(chip)}`) || ink.text;
}

/**
 * Returns the messages' labels in order of priority: the selected message, then those nearest to
 * the current time.
 */
function labelsOf(messages: readonly MessageView[], moment: Moment): Label[] {
  const { run, at, selected } = moment;
  const distance = ({ index, sentAt, endedAt }: MessageView) =>
    index === selected ? -1 : Math.max(0, sentAt - at, at - endedAt);
  return messages.filter(({ index }) => run.labels[index])
    .toSorted((a, b) => distance(a) - distance(b)).slice(0, LABELLED_MAX).map((message) => {
      const { x1, y1, x2, y2 } = lineOf(message, moment);
      // A label goes halfway between two process lines, where it hides no end of an arrow.
      const gaps = Math.max(1, Math.abs(message.to - message.from));
      const places = Array.from({ length: gaps }, (_, i) => (i + 0.5) / gaps)
        .map((share) => ({ x: x1 + (x2 - x1) * share, y: y1 + (y2 - y1) * share }));
      return { text: run.labels[message.index] ?? "", places };
    });
}

function drawAxis(
  context: CanvasRenderingContext2D,
  scale: Scale,
  colour: string,
  bottom: number,
): void {
  const { from, spanUs, width } = scale;
  const step = axisTicks(spanUs, width < 500 ? 4 : 6)[1] ?? spanUs;
  context.fillStyle = colour;
  context.textAlign = "center";
  for (let at = Math.max(0, Math.ceil(from / step) * step); at <= from + spanUs; at += step) {
    const x = xOf(at, scale);
    if (x < LABELS + 20 || x > width - 24) continue;
    context.fillText(`${Number((at / 1_000).toFixed(3))} ms`, x, bottom + AXIS / 2);
  }
  context.textAlign = "start";
}

function arrowHead(
  context: CanvasRenderingContext2D,
  x1: number,
  y1: number,
  x2: number,
  y2: number,
): void {
  const angle = Math.atan2(y2 - y1, x2 - x1);
  context.beginPath();
  context.moveTo(x2, y2);
  context.lineTo(x2 - 7 * Math.cos(angle - 0.4), y2 - 7 * Math.sin(angle - 0.4));
  context.lineTo(x2 - 7 * Math.cos(angle + 0.4), y2 - 7 * Math.sin(angle + 0.4));
  context.fill();
}

/**
 * Returns the index of the message whose line is nearest to a point, or null if none is close
 * enough.
 */
function nearest(
  messages: readonly MessageView[],
  { x, y }: { readonly x: number; readonly y: number },
  scale: Scale,
): number | null {
  let best: number | null = null;
  let least = HIT_DISTANCE;
  for (const message of messages) {
    const { x1, y1, x2, y2 } = lineOf(message, scale);
    const dx = x2 - x1;
    const dy = y2 - y1;
    const length = dx * dx + dy * dy;
    const share = length === 0
      ? 0
      : Math.min(1, Math.max(0, ((x - x1) * dx + (y - y1) * dy) / length));
    const distance = Math.hypot(x1 + share * dx - x, y1 + share * dy - y);
    if (distance >= least) continue;
    least = distance;
    best = message.index;
  }
  return best;
}
