/**
 * Builds the dashboard's request handler from the route files. It has no socket, so tests can call
 * it directly.
 */
import { apiDescription, type OnUndescribed, withStatusCheck } from "./api/describe.ts";
import type { Assets } from "./assets.ts";
import type { ClusterRegistry } from "./clusters/registry.ts";
import type { RouteFiles, State } from "./define.ts";
import { type RequestHandler, requestHandler } from "./fresh/hono_adapter.ts";

interface DashboardOptions {
  /**
   * The route files from `routes/manifest.ts`. They are passed in because they import the server,
   * so the server cannot import them.
   */
  readonly manifest: RouteFiles;
  readonly registry: ClusterRegistry;
  readonly laboratory: State["laboratory"];
  readonly assets: Promise<Assets>;
  /** True if the pages are rendered to files for a static site. */
  readonly isStatic?: boolean;
  /** Called for errors that are the dashboard's own fault. */
  readonly onError: (error: unknown) => void;
  /** Called for a status that the API's description lacks; without it, nothing is checked. */
  readonly onUndescribed?: OnUndescribed;
}

export function createDashboard(
  { manifest, registry, laboratory, assets, isStatic = false, onError, onUndescribed }:
    DashboardOptions,
): RequestHandler {
  const describeApi = apiDescription(manifest);
  const newState = (): State => ({
    clusters: registry,
    laboratory,
    assets,
    isStatic,
    describeApi,
    reportError: onError,
    document: { title: "", island: null },
  });
  const routes = onUndescribed === undefined ? manifest : withStatusCheck(manifest, onUndescribed);
  return requestHandler({ routes, newState });
}
