/** Draws the picture that a lesson names, from its run at the current time. */
import { useMemo } from "preact/hooks";
import type { NodeActs } from "../../components/stage/node_acts.ts";
import { KeyChoice, RunStage } from "../time_machine/views/run_stage.tsx";
import type { RunView } from "../time_machine/protocol.ts";
import type { RunProps } from "../time_machine/time_machine.ts";
import type { Lesson } from "./lesson.ts";
import { Gossip } from "../pictures/gossip.tsx";
import { Hashing } from "../pictures/hashing.tsx";
import { Merkle } from "../pictures/merkle.tsx";
import { describeMoves, Ranges } from "../pictures/ranges.tsx";
import { DISCS_MAX } from "../pictures/token_ring.tsx";
import { Quorums, quorumsOf } from "../pictures/quorums.tsx";
import { Tokens } from "../pictures/tokens.tsx";
import { Versions } from "../pictures/versions.tsx";
import { Walk } from "../pictures/walk.tsx";
import { picturedKey } from "./opening.ts";

type Name = Lesson["picture"];

const NODES_MAX = 8;
const DRAWINGS = {
  hashing: Hashing,
  tokens: Tokens,
  walk: Walk,
  versions: Versions,
  merkle: Merkle,
};

/**
 * True if the picture shows only positions on the ring, so that messages and time do not matter to
 * it.
 */
export function isStillPicture(name: Name): boolean {
  return name === "hashing" || name === "tokens" || name === "walk";
}

/**
 * Returns the requirement of the picture that the run does not meet, or null if the picture can be
 * drawn.
 */
function missingRequirementOf(
  name: Name,
  { processes, scenario: { config }, operations }: RunView,
): string | null {
  const nodes = processes.length - 1;
  if (name === null || name === "nodes" || name === "ranges") return null;
  if (nodes > NODES_MAX) return `at most ${NODES_MAX} nodes`;
  if (isStillPicture(name)) {
    if (config.partitioning !== "random-tokens") return "config.partitioning to be random-tokens";
    const hasRoom = name === "tokens" || nodes * config.tokensPerNode <= DISCS_MAX;
    return hasRoom ? null : `at most ${DISCS_MAX} tokens in all (config.tokensPerNode)`;
  }
  const hasKey = operations.some(({ key }) => key !== undefined);
  return name !== "gossip" && !hasKey ? "a request for a key" : null;
}

interface PictureProps extends RunProps {
  readonly lesson: Lesson;
  readonly acts?: NodeActs;
}

/**
 * Draws the lesson's picture. If it names none, or the run does not suit it, draws the stage with
 * its partitions.
 */
export function Picture({ lesson, machine, run, acts }: PictureProps) {
  const wanted = lesson.picture;
  const hasPaperNames = useMemo(() => /\bD[1-9]\b/.test(JSON.stringify(lesson)), [lesson]);
  const frame = machine.frames.main.value;
  const lack = missingRequirementOf(wanted, run);
  const name = lack === null ? wanted : null;
  const first = useMemo(() => picturedKey(name, run), [name, run]);
  const instant = frame && { run, frame, item: machine.key.value ?? first ?? "cart" };
  const Drawn = name !== null && name in DRAWINGS ? DRAWINGS[name as keyof typeof DRAWINGS] : null;
  // This string is the picture's `key`, so that its knobs are reset when the run's nodes change.
  const nodes = isStillPicture(name)
    ? `${frame?.ring.state.members.length} ${frame?.nodes.map(({ state }) => state)}`
    : "";
  const [firstHit] = run.scenario.faults.flatMap((fault) => "node" in fault ? [fault.node] : []);
  const layer = () => instant && name === "ranges" && <Ranges {...instant} />;
  const renderPicture = () => {
    if (Drawn !== null) {
      return instant && <Drawn key={nodes} {...instant} hasPaperNames={hasPaperNames} />;
    }
    if (name === "gossip") {
      return instant && (
        <Gossip
          {...instant}
          subject={machine.node.value ?? firstHit ?? run.processes[1] ?? ""}
          onSubject={(id) => machine.node.value = id}
          acts={acts}
        />
      );
    }
    return (
      <RunStage
        machine={machine}
        run={run}
        acts={acts}
        requests={instant && name === "quorums" ? quorumsOf(instant).requests : undefined}
        layer={name === null ? "partitions" : layer}
        hasBand={name === null || name === "ranges"}
      />
    );
  };
  return (
    <div class={`lesson-picture ${Drawn === null ? "" : "is-drawing"}`} data-picture={name}>
      {renderPicture()}
      {Drawn === null && name !== "gossip" && <KeyChoice machine={machine} />}
      {instant && name === "quorums" && <Quorums {...instant} />}
      {instant && name === "ranges" && <p>{describeMoves(instant)}</p>}
      {name === "gossip" && <p class="small">Choose a node to ask about it.</p>}
      {lack !== null && <p class="small">The picture “{wanted}” needs {lack}.</p>}
    </div>
  );
}
