/** The state that every route gets, and what a route file may export. */
import type { ApiDocument, ApiOperation } from "./api/operation.ts";
import type { Assets, Island } from "./assets.ts";
import type { ClusterRegistry, Registered } from "./clusters/registry.ts";
import type { Laboratory } from "./runs/laboratory.ts";
import type { Runs } from "./runs/runs.ts";
import { type Context, createDefine, type Method, type RouteModule } from "./fresh/fresh.ts";

export interface State {
  readonly clusters: ClusterRegistry;
  /** Returns the experiments and their runs, which are loaded at the first call. */
  readonly laboratory: () => Promise<Laboratory>;
  readonly assets: Promise<Assets>;
  /**
   * True if the pages are rendered to files for a static site, where they have no server to call.
   */
  readonly isStatic: boolean;
  /** Returns the OpenAPI description of this server at `origin`. */
  readonly describeApi: (origin: string) => ApiDocument;
  /** Called for errors that are the dashboard's own fault. */
  readonly reportError: (error: unknown) => void;
  /** The page's title and island. A page's handler sets them, and `_app.tsx` reads them. */
  document: PageDocument;
}

interface PageDocument {
  readonly title: string;
  /** The island to hydrate, with its props; null for a page without an island. */
  readonly island: { readonly name: Island; readonly props: unknown } | null;
}

export type RouteContext = Context<State>;

/** A file below `routes/`. In a route of the API, `openapi` describes its methods. */
export interface RouteFile extends RouteModule<State> {
  readonly openapi?: { readonly [M in Method]?: ApiOperation };
}

/** Route files by path in `routes/`, such as `./clusters/[id].tsx`. */
export type RouteFiles = Readonly<Record<string, RouteFile>>;

export const define = createDefine<State>();

/**
 * Returns the cluster that the URL names. Throws a 404 {@link ProblemError} if it does not exist.
 */
export function clusterOf({ state, params }: RouteContext): Registered {
  return state.clusters.find(params.id ?? "");
}

export async function runsOf({ state }: RouteContext): Promise<Runs> {
  return (await state.laboratory()).runs;
}
