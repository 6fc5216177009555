/** The JSON of the API's experiments and runs, as the pages read it. */
import type { ExperimentDescription } from "../lib/experiments/catalogue/description.ts";
import type {
  Cell,
  Check,
  Engine,
  NotChecked,
  StatedQuestion,
} from "../lib/experiments/experiment.ts";
import type { Picture } from "../lib/experiments/report/picture.ts";

export type RunState = "queued" | "running" | "stopped" | "done" | "failed";

export interface RunView {
  readonly id: string;
  readonly experiment: string;
  readonly title: string;
  readonly engine: Engine;
  readonly seed: string;
  /** The parameters that were given; others have their defaults. */
  readonly set: Readonly<Record<string, string>>;
  readonly state: RunState;
  readonly progress: RunShare;
  /** Empty until every point is done. */
  readonly checks: readonly Check[];
  readonly notChecked: readonly NotChecked[];
  readonly createdAt: string;
  /** Null until it has begun. */
  readonly startedAt: string | null;
  /** How long it has been running in all. */
  readonly durationMs: number;
  /** Why it failed; null if it did not. */
  readonly failure: string | null;
  /** Repeats the run on the command line. */
  readonly command: string;
  /** What can be asked for and done now. */
  readonly links: RunLinks;
}

interface RunLinks {
  readonly self: string;
  readonly page: string;
  /** The page of its experiment, with the form. */
  readonly experiment: string;
  readonly events: string;
  readonly stop?: string;
  readonly resume?: string;
  readonly report?: string;
  readonly result?: string;
  readonly rows?: string;
}

export interface RunShare {
  /** Points that are done, with the begun part of others. */
  readonly done: number;
  readonly total: number;
  /** Estimated; null if nothing is known yet. */
  readonly leftMs: number | null;
  /** What real processes are doing, in words. */
  readonly activity?: string;
}

/** A run whose estimate is longer waits for a click on Run. */
export const UNASKED_MS_MAX = { simulated: 30_000, live: 60_000 };

/** What a run would do. */
export interface RunOutlook {
  readonly points: number;
  /** Roughly, on this machine. */
  readonly estimateMs: number;
  /** Of a simulated question: the memory of all its workers, roughly. */
  readonly estimateBytes?: number;
  /** Why that may be too much. */
  readonly warning?: string;
  readonly command: string;
  /** Only some experiments can state themselves as a question. */
  readonly workbench?: StatedQuestion | undefined;
}

/** A table of a report, cut to its first rows. */
export interface TableView {
  readonly name: string;
  readonly columns: readonly string[];
  /** The columns in words, with their units. */
  readonly heads: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
  /** Of the whole table. */
  readonly rowCount: number;
}

export interface PlotView {
  readonly name: string;
  readonly title: string;
  readonly svg: string;
  /** The same plot, laid out for a phone. */
  readonly narrowSvg: string;
  /** The table behind the plot. */
  readonly from: string;
  /** All rows of the plot, the dashed ones too. */
  readonly csv: string;
}

/** The report of a run, or of its points so far. */
export interface ReportView {
  readonly points: { readonly done: number; readonly total: number };
  /** The sentences that the report opens with; may be empty. */
  readonly answer: string;
  readonly warnings: readonly string[];
  /** The main table and further ones, each named by its title. */
  readonly summary: readonly { readonly text: string; readonly table: TableView }[];
  readonly plots: readonly PlotView[];
  readonly tables: readonly TableView[];
  /** What the columns of the table `rows` hold. */
  readonly columns: Readonly<Record<string, string>>;
  readonly reading: string;
  readonly checks: readonly Check[];
  readonly notChecked: readonly NotChecked[];
  /** Published figures beside the measured ones; null if there are none. */
  readonly published: {
    readonly source: string;
    readonly note: string | null;
    readonly table: TableView;
  } | null;
  /** The name, value and meaning of each parameter. */
  readonly parameters: readonly (readonly [string, string, string])[];
  /** Where and how the run was made. */
  readonly facts: readonly (readonly [string, string])[];
  readonly workbench?: StatedQuestion | undefined;
}

/** Two runs of one experiment, `a` and `b`. */
export interface ComparisonView {
  readonly warnings: { readonly a: readonly string[]; readonly b: readonly string[] };
  readonly plots: readonly PlotView[];
  readonly parameters: readonly {
    readonly name: string;
    readonly a: string | null;
    readonly b: string | null;
  }[];
  /** The name and value of each parameter that is the same in both runs. */
  readonly shared: readonly (readonly [string, string])[];
  readonly figures: TableView;
  /** Figures that both runs have, and rows that only one of them has. */
  readonly compared: number;
  readonly onlyA: number;
  readonly onlyB: number;
}

export interface ExperimentView extends ExperimentDescription {
  /** How long a run with the defaults takes on this machine, roughly, by engine. */
  readonly estimateMs: Readonly<Partial<Record<Engine, number>>>;
}

export interface ExperimentCard {
  readonly name: string;
  readonly question: string;
  readonly engines: readonly Engine[];
  /** With the defaults and the first engine. */
  readonly estimateMs: number;
  readonly picture: Picture | null;
  /** What the picture shows. */
  readonly caption: string;
}

/** A chapter of the catalogue. The first one leads, and the others are folded. */
export interface ChapterView {
  readonly title: string;
  readonly experiments: readonly ExperimentCard[];
}
