/**
 * The time bar of a real request, with which the user replays the request slowly or stops it at an
 * instant.
 */
import { useEffect, useMemo } from "preact/hooks";
import { everyFrame } from "../../../components/motion.ts";
import type { RequestTiming } from "../../../components/plots/request_timing.ts";
import { TimeBar, type TimeMark } from "../../../components/time_bar.tsx";
import { formatMs } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { advanceReplay, replayOf } from "./request_motion.ts";

interface ReplayBarProps extends ModelProps {
  readonly timing: RequestTiming;
  /**
   * The number of the version that the request wrote. Undefined for a read, or if the page does not
   * know it.
   */
  readonly version: number | undefined;
}

export function ReplayBar({ model: { replay }, timing, version = 0 }: ReplayBarProps) {
  const start = useMemo(() => replayOf(timing), [timing]);
  const current = replay.value?.timing === timing ? replay.value : null;
  const isPlaying = current?.isPlaying === true;
  const { fromMs, toMs, kind, steps } = start.motion;
  const atMs = current?.atMs ?? toMs;
  const marks = useMemo((): TimeMark[] => {
    const failures = timing.replicaTimings.filter(({ outcome }) => outcome === "failed")
      .map(({ node, note, toMs: at }): TimeMark => (
        { at: at ?? toMs, kind: "trouble", text: `${node}: ${note}` }
      ));
    const request = kind === "get"
      ? { kind: "read" } as const
      : { kind: "write", version } as const;
    return [{ ...request, at: fromMs, text: timing.method }, ...failures]
      .toSorted((a, b) => a.at - b.at);
  }, [timing, version]);
  // The replay ends when another request is shown, or the bar is removed.
  useEffect(() => {
    return () => {
      replay.value = null;
    };
  }, [timing]);
  useEffect(() => {
    if (!isPlaying) return;
    return everyFrame((ms) => {
      const shown = replay.peek();
      if (shown !== null) replay.value = advanceReplay(shown, Math.max(0, ms));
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
