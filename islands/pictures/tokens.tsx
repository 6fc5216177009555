/**
 * Illustrates virtual nodes (section 4.2): each node's share of the run's ring, and of a ring with
 * more tokens.
 */
import { useSignal } from "@preact/signals";
import { useMemo } from "preact/hooks";
import { ownerClass, ownerFill } from "../../components/owner.tsx";
import { sharesOf } from "../../components/ring/ring_geometry.ts";
import { joinRing, makeInitialRing } from "../../lib/dynamo/ring/initial_ring.ts";
import type { Token } from "../../lib/dynamo/ring/ring_state.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { plural } from "../../lib/text/format.ts";
import { Drawing, type Instant, Knob, span } from "./parts.tsx";
import { ringOfTokens, TokenRing } from "./token_ring.tsx";

const COUNTS = span(0, 8).map((power) => 2 ** power);

/** Returns the tokens that the run's members would have if each had `tokensPerNode`. */
export function tokensWith({ run, frame }: Instant, tokensPerNode: number): readonly Token[] {
  const { nodes, config, seed } = run.scenario;
  if (tokensPerNode === config.tokensPerNode) return frame.ring.state.tokens;
  const random = SeededRandom.from(seed).child("founding");
  const { members } = frame.ring.state;
  return members.filter(({ id }) => nodes.every((node) => node.id !== id)).reduce(
    (ring, member) => joinRing(ring, member, tokensPerNode, random),
    makeInitialRing(nodes, { ...config, tokensPerNode }, random),
  ).tokens.filter(({ owner }) => members.some(({ id }) => id === owner));
}

/**
 * Returns each node's percentage of the ring (`is`), and its percentage before any node joined
 * (`was`).
 */
export function percentages({ run }: Instant, tokens: readonly Token[]) {
  const founding = tokens.filter(({ owner }) => run.scenario.nodes.some(({ id }) => id === owner));
  const shares = sharesOf(ringOfTokens(tokens));
  const before = founding.length === 0 ? shares : sharesOf(ringOfTokens(founding));
  const percent = (of: typeof shares, id: string) => Math.round(100 * (of.get(id)?.share ?? 0));
  return run.processes.filter((id) => shares.has(id))
    .map((id) => ({ id, is: percent(shares, id), was: percent(before, id) }));
}

export function Tokens(instant: Instant) {
  const count = useSignal(16);
  const { run, frame } = instant;
  const rings = useMemo(() => (
    <div class="picture-pair">
      {[run.scenario.config.tokensPerNode, count.value].map((each, i) => (
        <Shares key={i} instant={instant} each={each} />
      ))}
    </div>
  ), [run, frame.ring.version, count.value]);
  return (
    <>
      <Knob label="Tokens" value={count.value} values={COUNTS} onValue={(to) => count.value = to} />
      {rings}
      <p class="small">
        A bar is a node’s share of the ring, and so of the keys. Its hollow end went to a new node.
      </p>
    </>
  );
}

function Shares({ instant, each }: { instant: Instant; each: number }) {
  const tokens = tokensWith(instant, each);
  const shares = percentages(instant, tokens);
  const sizes = shares.map(({ is }) => is);
  const scale = 130 / Math.max(50, ...shares.flatMap(({ is, was }) => [is, was]));
  const label = ({ is, was }: typeof shares[number]) => `${was > is ? `${was} → ` : ""}${is}%`;
  return (
    <div>
      <p role="status">
        <b>{plural(each, "token")} for each node</b> Shares from {Math.min(...sizes)}% to{" "}
        {Math.max(...sizes)}%
      </p>
      <Drawing words={shares.map((share) => `${share.id}: ${label(share)}`).join(", ")}>
        <TokenRing ring={ringOfTokens(tokens)} ids={shares.map(({ id }) => id)} radius={180} />
        {shares.map((share, i) => (
          <g
            key={share.id}
            class={ownerClass(i)}
            transform={`translate(112 ${212 + 26 * (i - shares.length / 2)})`}
          >
            <text x="-18">{share.id}</text>
            <rect class="picture-was" y="-8" width={scale * share.was} height="16" />
            <rect fill={ownerFill(i)} y="-8" width={scale * share.is} height="16" />
            <text class="is-start" x={scale * Math.max(share.is, share.was) + 6}>
              {label(share)}
            </text>
          </g>
        ))}
      </Drawing>
    </div>
  );
}
