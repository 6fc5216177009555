/**
 * Compares `hash mod n` with a ring, by the keys that move when a node is added (SOSP 2007, section
 * 4.2).
 */
import { useSignal } from "@preact/signals";
import { pointAt, turnOf } from "../../components/ring/ring_geometry.ts";
import { joinRing } from "../../lib/dynamo/ring/initial_ring.ts";
import { positionOf } from "../../lib/dynamo/ring/position.ts";
import { SeededRandom } from "../../lib/random/seeded.ts";
import { listed } from "../../lib/text/format.ts";
import { CENTRE, Disc, Drawing, type Instant, Knob, span, WIDTH } from "./parts.tsx";
import { Key, ringOfTokens, TokenRing } from "./token_ring.tsx";

const NODES_MAX = 8;
const KEYS = 20;
const ROW_HEIGHT = 30;

/**
 * Returns the key's MD5 hash scaled to 0–99, so that a student can check each remainder by hand.
 */
function hashOf(key: string): number {
  return Math.floor(100 * turnOf(positionOf(key)));
}

/** Returns the first keys of key1, key2, … that do not overlap on the ring, sorted by hash. */
function sampleKeys(): string[] {
  const keys: string[] = [];
  for (let i = 1; keys.length < KEYS; i++) {
    const isClear = (key: string) => (hashOf(key) - hashOf(`key${i}`) + 102) % 100 > 4;
    if (keys.every(isClear)) keys.push(`key${i}`);
  }
  return keys.toSorted((a, b) => hashOf(a) - hashOf(b));
}

/**
 * Returns each sample key's node before and after the last node joined, by both rules. The cluster
 * has `added` more nodes than the run.
 */
export function placements({ run, frame }: Instant, added: number) {
  const { nodes, seed } = run.scenario;
  let state = ringOfTokens(frame.ring.state.tokens).state;
  const ids = run.processes.filter((id) => state.members.some((member) => member.id === id));
  for (let i = 1, count = ids.length + added; ids.length < count; i++) {
    const id = `n${i}`;
    if (ids.includes(id)) continue;
    state = joinRing(state, { id, weight: 1 }, 1, SeededRandom.from(seed).child(id));
    ids.push(id);
  }
  if (added < 0) ids.splice(added);
  const hasNewcomer = ids.length > 1 && (added > 0 || ids.length > nodes.length);
  const old = hasNewcomer ? ids.slice(0, -1) : ids;
  const ringOf = (members: readonly string[]) =>
    ringOfTokens(state.tokens.filter(({ owner }) => members.includes(owner)));
  const before = ringOf(old);
  const ring = ringOf(ids);
  const keys = sampleKeys().map((key) => ({
    hash: hashOf(key),
    turn: turnOf(positionOf(key)),
    mod: [old, ids].map((each) => each[hashOf(key) % each.length] ?? ""),
    ring: [before, ring].map((each) => each.primariesOfKey(key)[0] ?? ""),
  }));
  return { ids, ring, keys, newcomer: ids[old.length] };
}

export function Hashing(instant: Instant) {
  const added = useSignal(0);
  const { ids, ring, keys, newcomer } = placements(instant, added.value);
  const columns = ids.map((id) => keys.filter(({ mod }) => mod[1] === id));
  const members = ids.length - added.value;
  const least = Math.min(members, instant.run.scenario.nodes.length);
  const result = (rule: "mod" | "ring") => {
    if (newcomer === undefined) return `${KEYS} keys on ${ids.length} nodes`;
    const from = keys.flatMap(({ [rule]: [was, is] }) => was === is ? [] : [was]);
    const givers = listed(ids.filter((id) => from.includes(id)));
    return `Adding ${newcomer} moved ${from.length} of ${KEYS} keys${givers && `, from ${givers}`}`;
  };
  const words = (rule: "mod" | "ring") =>
    ids.map((id) => {
      const hashes = keys.filter((key) => key[rule][1] === id).map(({ hash }) => `${hash}`);
      return `${id} has ${listed(hashes) || "no key"}.`;
    }).join(" ");
  const keyProps = (hash: number, [was, is = ""]: readonly string[]) => (
    { name: `${hash}`, mark: ids.indexOf(is), fill: was === is ? "plain" : "filled" } as const
  );
  return (
    <>
      <Knob
        label="Nodes"
        value={ids.length}
        values={span(least, Math.max(members, NODES_MAX))}
        onValue={(count) => added.value = count - members}
      />
      <div class="picture-pair">
        <div>
          <p role="status">
            <b>hash mod {ids.length}</b> {result("mod")}
          </p>
          <Drawing
            words={words("mod")}
            height={90 + ROW_HEIGHT * Math.max(...columns.map((column) => column.length))}
          >
            {ids.map((id, i) => {
              const x = (i + 0.5) * WIDTH / ids.length;
              return (
                <g key={id}>
                  <text class="is-note" x={x} y="32">{i}</text>
                  <Disc x={x} y={60} id={id} mark={i} />
                  {columns[i]?.map(({ hash, mod }, row) => (
                    <Key key={hash} x={x} y={98 + row * ROW_HEIGHT} {...keyProps(hash, mod)} />
                  ))}
                </g>
              );
            })}
            <text class="is-note" x={CENTRE} y="10">remainder of hash ÷ {ids.length}</text>
          </Drawing>
        </div>
        <div>
          <p role="status">
            <b>Ring</b> {result("ring")}
          </p>
          <Drawing words={words("ring")}>
            <TokenRing ring={ring} ids={ids} radius={146} />
            {keys.map(({ hash, turn, ring }) => (
              <Key key={hash} {...pointAt(turn, 180, CENTRE)} {...keyProps(hash, ring)} />
            ))}
            <text class="is-note" x={CENTRE} y={CENTRE - 10}>A key belongs to the</text>
            <text class="is-note" x={CENTRE} y={CENTRE + 10}>next node clockwise.</text>
          </Drawing>
        </div>
      </div>
      <p class="small">Each number is a key’s hash. A filled one has moved to another node.</p>
    </>
  );
}
