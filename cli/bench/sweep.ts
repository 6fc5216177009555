/**
 * `bench --sweep`: looks for *steps*, which are sudden drops in the curves of throughput: over the
 * size of a value, over the number of clients, and with a node down. Neighbouring points of a curve
 * take turns in one running cluster, and each round of a point is compared with the same round of
 * its neighbours.
 */
import type { BenchOperation } from "./load.ts";
import { type Quartiles, quartilesOf } from "./quartiles.ts";
import { type BenchRow, type LoadKind, runRounds } from "./rounds.ts";
import { startDynamo } from "./systems.ts";

interface SweepOptions {
  readonly operations: readonly BenchOperation[];
  /** The value sizes to measure. The curves over the number of clients use the smallest size. */
  readonly valueBytes: readonly number[];
  readonly clients: readonly number[];
  /** Duration of each point in a round, ms. */
  readonly durationMs: number;
  readonly rounds: number;
  readonly keys: number;
  readonly warmUp: number;
  readonly workers: number;
  readonly r: number;
  readonly w: number;
}

export interface SweepPoint extends BenchRow {
  /**
   * This point's throughput divided by the minimum that its neighbours on the curve let one expect.
   * Null if it has no neighbour.
   */
  readonly ofImplied: Quartiles | null;
  readonly isStep: boolean;
}

export type Sweep = Readonly<Record<"sizes" | "clients" | "nodeDown", readonly SweepPoint[]>>;

/**
 * The sizes, in bytes, at which a node has a limit or switches to another code path. The sweep
 * measures values on both sides of each.
 */
const THRESHOLD_BYTES = [
  768, // Parsed records are cached up to this size.
  3_072, // From this size on, a replica's answer to a get may omit the value.
  12_286, // Above this size, values are sent outside the JSON.
  16_384, // The size of a page of the log, and of an HTTP/2 frame.
  40_960, // The limit of a record's JSON in its frame on the disk.
  65_536, // Larger bodies are streamed, and exceed one value of Deno KV.
  98_304, // Above this size, a value's text lives outside V8's heap.
  409_600, // The room in a commit while compaction is due.
  675_840, // The room in a commit at other times.
];

export const SWEEP_DEFAULTS = {
  valueBytes: [
    100,
    ...THRESHOLD_BYTES.flatMap((bytes) => [0.95, 1.05].map((side) => Math.round(side * bytes))),
    6_000,
    200_000,
    1_048_576,
  ],
  clients: [1, 2, 4, 8, 16, 32, 64, 128, 256],
  durationMs: 350,
  keys: 1_000,
  warmUp: 20_000,
} as const;

/**
 * The number of clients for the curve over value sizes: enough to share commits, and few enough
 * that puts of a mebibyte do not time out.
 */
const SIZES_CLIENTS = 32;
/**
 * The limit on the total bytes of the initial keys of each value size, so that a sweep starts soon.
 */
const FILL_BYTES_MAX = 8 * 1_048_576;
/**
 * A point counts as a step if its throughput, as a share of what a neighbour implies, has a median
 * below `middle` and a third quartile below `high`.
 */
const STEP = { middle: 0.8, high: 0.9 } as const;

export async function measureSweep(
  options: SweepOptions,
  onStep: (text: string) => void,
): Promise<Sweep> {
  const { operations, r, w } = options;
  const sizes = ascending(options.valueBytes);
  const [smallest = 0] = sizes;
  const settings = (points: readonly Omit<LoadKind, "operation">[]) => ({
    ...options,
    valueBytes: ascending(points.map(({ valueBytes }) => valueBytes)),
    fillBytesMax: FILL_BYTES_MAX,
    loads: operations.flatMap((operation) => points.map((point) => ({ operation, ...point }))),
  });
  await using running = new AsyncDisposableStack();
  const start = async (situation: "calm" | "node-down") => {
    onStep("starting three nodes");
    const system = running.adopt(await startDynamo({ r, w, situation }), (each) => each.close());
    return Object.assign(system, { name: situation });
  };
  const calm = await start("calm");
  const down = await start("node-down");
  const byClients = await runRounds(
    [calm, down],
    settings(ascending(options.clients).map((clients) => ({ clients, valueBytes: smallest }))),
    onStep,
  );
  await down.close();
  const bySize = await runRounds([calm], {
    ...settings(sizes.map((valueBytes) => ({ clients: SIZES_CLIENTS, valueBytes }))),
    warmUp: 0,
    prefix: "sizes-",
  }, onStep);
  const rowsOf = (name: string) => byClients.filter(({ system }) => system === name);
  return {
    sizes: markSteps(bySize),
    clients: markSteps(rowsOf(calm.name)),
    nodeDown: markSteps(rowsOf(down.name), rowsOf(calm.name)),
  };
}

/**
 * Marks the points of a curve whose throughput is far below that of the points beside them. For the
 * curve with a node down, the same point of the `calm` curve counts as a neighbour too.
 */
export function markSteps(
  curve: readonly BenchRow[],
  calm: readonly BenchRow[] = [],
): SweepPoint[] {
  return curve.map((point, i) => {
    const ratios = [curve[i - 1], curve[i + 1], calm[i]].flatMap((neighbour) => {
      if (neighbour?.operation !== point.operation) return [];
      const share = impliedShare(point, neighbour);
      return quartilesOf(
        point.rounds.map(({ opsPerSecond }, round) =>
          opsPerSecond / (share * (neighbour.rounds[round]?.opsPerSecond ?? NaN))
        ),
      ) ?? [];
    });
    return {
      ...point,
      ofImplied: ratios.toSorted((a, b) => a.middle - b.middle)[0] ?? null,
      isStep: ratios.some(({ middle, high }) => middle < STEP.middle && high < STEP.high),
    };
  });
}

/**
 * Returns the share of a neighbour's throughput that a point should reach. Twice the bytes, or half
 * the clients, may halve the throughput. Fewer bytes or more clients should cost nothing.
 */
function impliedShare(point: LoadKind, neighbour: LoadKind): number {
  return Math.min(1, neighbour.valueBytes / point.valueBytes, point.clients / neighbour.clients);
}

function ascending(numbers: readonly number[]): number[] {
  return [...new Set(numbers)].sort((a, b) => a - b);
}
