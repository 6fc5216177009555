/** The panel that shows the live feed of protocol events. */
import { useMemo } from "preact/hooks";
import { QuietButton } from "../../../components/buttons.tsx";
import { formatAbout, formatClock, listed, plural, wordFor } from "../../../lib/text/format.ts";
import type { ModelProps } from "../cluster_model.ts";
import { FEED_KINDS, type FeedEntry, type FeedModel } from "./feed_model.ts";
import { timingOf } from "../../../components/plots/request_timing.ts";

/** The most lines that are rendered, to limit the cost of each update. */
const LINES_MAX = 150;

export function FeedPanel({ model }: ModelProps) {
  const { feed } = model;
  const hidden = feed.hidden.value;
  const entries = feed.entries.value.filter((entry) => !hidden.has(entry.kind))
    .slice(0, LINES_MAX);
  return (
    <section id="events" class="events" aria-labelledby="events-title">
      <p class="no-js-only">The feed needs JavaScript.</p>
      <div class="row feed-tools js-only" role="toolbar" aria-label="Kinds of events to show">
        <h2 id="events-title" title="What the nodes do, newest first. Times are in UTC">Events</h2>
        {FEED_KINDS.map(({ kind, label, why }) => (
          <button
            key={kind}
            type="button"
            class="chip"
            title={why}
            aria-pressed={!hidden.has(kind)}
            onClick={() => feed.toggleKind(kind)}
          >
            {label}
          </button>
        ))}
        <button
          type="button"
          class="chip"
          aria-pressed={feed.paused.value}
          onClick={() => feed.togglePause()}
        >
          Pause
        </button>
        <QuietButton onClick={() => feed.clear()}>Clear</QuietButton>
      </div>
      <div
        class="feed-scroll js-only"
        role="log"
        aria-live="off"
        tabIndex={0}
        aria-label="Protocol events"
      >
        {entries.length === 0
          ? <EmptyFeed filtered={feed.entries.value.length > 0} />
          : (
            <ol class="plain feed">
              {entries.map((entry) => <FeedLine key={entry.serial} entry={entry} model={model} />)}
            </ol>
          )}
      </div>
      <Folded feed={feed} />
    </section>
  );
}

/** Says how many events the feed has left out, and why. */
function Folded({ feed }: { readonly feed: FeedModel }) {
  const idle = feed.idle.value;
  const dropped = feed.dropped.value;
  const missed = `all events of ${formatAbout(feed.missedMs.value)}`;
  const parts = [
    ...feed.missedMs.value > 0 ? [`${missed} while this page was hidden or not connected`] : [],
    ...idle > 0 ? [`${plural(idle, "comparison")} of copies that found no difference`] : [],
    ...dropped > 0 ? [`${plural(dropped, "event")} that came too fast or repeated`] : [],
  ];
  if (parts.length === 0) return null;
  return (
    <p class="feed-omitted" title="Each node sends all of its own events at /events">
      Not listed: {parts.join("; ")}.
    </p>
  );
}

/** The placeholder of an empty feed, which explains the kinds of events that will appear. */
function EmptyFeed({ filtered }: { readonly filtered: boolean }) {
  if (filtered) {
    return <p class="empty">All events so far are of kinds that are switched off above.</p>;
  }
  return (
    <div class="empty">
      <p>
        No events yet. Get or put a key, run a load, or crash a node. The feed will show:
      </p>
      <dl class="terms">
        {FEED_KINDS.map(({ kind, label, why }) => (
          <div key={kind}>
            <dt>{label}</dt>
            <dd>{why}</dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

/** Renders a line of the feed only once, because an entry is immutable. */
function FeedLine({ entry, model }: ModelProps & { readonly entry: FeedEntry }) {
  return useMemo(() => <Line entry={entry} model={model} />, [entry]);
}

function Line({ entry, model }: ModelProps & { readonly entry: FeedEntry }) {
  const { event, others } = entry;
  return (
    <li class={`kind-${entry.kind}`}>
      <time>{formatClock(entry.at)}</time>
      <span class="feed-node">{entry.node}</span>
      <span class="feed-text">
        {entry.text}
        {others.length > 0 && `; so ${wordFor(others.length, "does", "do")} ${listed(others)}`}
      </span>
      {event.type === "request" && (
        <QuietButton
          onClick={() => model.selection.value = { kind: "request", timing: timingOf(event) }}
          aria-label={`Show the answers to ${event.method} ${event.key}`}
        >
          answers
        </QuietButton>
      )}
    </li>
  );
}
