/** The log of the clients' requests up to the current time, each with its result. */
import { useComputed } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { formatMs, plural } from "../../../lib/text/format.ts";
import { requestLines } from "../request_lines.ts";
import type { RunProps } from "../time_machine.ts";

const LINES_MAX = 50;

interface LogProps extends RunProps {
  readonly linesMax?: number;
  /** If true, a click on a request follows it. That needs the diagram, which has the way back. */
  readonly canFollow?: boolean;
}

export function ClientLog({ machine, run, linesMax = LINES_MAX, canFollow = false }: LogProps) {
  const followed = machine.followed.value?.request.id;
  // The log depends on the last start or end of a request, so that it is not re-rendered for every
  // frame.
  const lastChange = useComputed(() => {
    const now = machine.at.value;
    let last = -1;
    for (const { startedAt, endedAt } of machine.main.value?.operations ?? []) {
      if (startedAt > now) break;
      last = Math.max(last, endedAt <= now ? endedAt : startedAt);
    }
    return last;
  }).value;
  const { lines, earlier } = requestLines(run, lastChange, linesMax);
  const box = useRef<HTMLDivElement>(null);
  // The log shows the followed request, or else its end. The page itself must not scroll.
  useEffect(() => {
    const log = box.current;
    if (log === null) return;
    const line = log.querySelector("[aria-current=true]")?.getBoundingClientRect();
    log.scrollBy(0, line ? line.bottom - log.getBoundingClientRect().bottom : log.scrollHeight);
  }, [lastChange, run, followed]);
  return (
    <div
      class="client-log"
      ref={box}
      tabIndex={0}
      role="region"
      aria-label="What clients wrote and read"
    >
      {lines.length === 0 && <p class="small">No client has sent a request yet.</p>}
      {earlier > 0 && <p class="small">{plural(earlier, "earlier request")}</p>}
      <ol class="plain">
        {lines.map(({ id, key, at, request, result, state }) => (
          <li key={id} class={`is-${state}`} aria-current={id === followed}>
            <QuietButton
              class="mark-time"
              onClick={() => {
                if (key !== undefined) {
                  machine.key.value = key;
                }
                if (canFollow) {
                  machine.follow(id);
                }
                machine.goTo(at);
              }}
            >
              {formatMs(at / 1_000)}
            </QuietButton>
            <span>
              {request} <span class="client-result">{result}</span>
            </span>
          </li>
        ))}
      </ol>
    </div>
  );
}
