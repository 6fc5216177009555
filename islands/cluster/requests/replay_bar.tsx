/**
 * The time bar of a real request, with which the user replays the request slowly or stops it at an
 * instant.
 */
import { useEffect, useMemo } from "preact/hooks";
import { everyFrame } from "../../../components/motion.ts";
import type { Waterfall } from "../../../components/plots/waterfall.ts";
import { TimeBar, type TimeMark } from "../../../components/time_bar.tsx";
import { formatMs } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { playedOn, replayOf } from "./request_motion.ts";

interface ReplayBarProps extends ModelProps {
  readonly waterfall: Waterfall;
  /**
   * The number of the version that the request wrote. Undefined for a read, or if the page does not
   * know it.
   */
  readonly version: number | undefined;
}

export function ReplayBar({ model: { replay }, waterfall, version = 0 }: ReplayBarProps) {
  const start = useMemo(() => replayOf(waterfall), [waterfall]);
  const current = replay.value?.waterfall === waterfall ? replay.value : null;
  const isPlaying = current?.isPlaying === true;
  const { fromMs, toMs, kind, steps } = start.motion;
  const atMs = current?.atMs ?? toMs;
  const marks = useMemo((): TimeMark[] => {
    const failures = waterfall.bars.filter(({ outcome }) => outcome === "failed")
      .map(({ node, note, toMs: at }): TimeMark => (
        { at: at ?? toMs, kind: "trouble", text: `${node}: ${note}` }
      ));
    const request = kind === "get"
      ? { kind: "read" } as const
      : { kind: "write", version } as const;
    return [{ ...request, at: fromMs, text: waterfall.method }, ...failures]
      .toSorted((a, b) => a.at - b.at);
  }, [waterfall, version]);
  // The replay ends when another request is shown, or the bar is removed.
  useEffect(() => {
    return () => {
      replay.value = null;
    };
  }, [waterfall]);
  useEffect(() => {
    if (!isPlaying) return;
    return everyFrame((ms) => {
      const shown = replay.peek();
      if (shown !== null) replay.value = playedOn(shown, Math.max(0, ms));
    });
  }, [isPlaying]);
  return (
    <TimeBar
      steps={steps}
      marks={marks}
      at={atMs}
      now={formatMs(Math.max(0, atMs))}
      isPlaying={isPlaying}
      isForPage
      onToggle={() =>
        replay.value = atMs < toMs ? { ...start, atMs, isPlaying: !isPlaying } : start}
      onSeek={(at) => replay.value = { ...start, atMs: at, isPlaying: false }}
    />
  );
}
