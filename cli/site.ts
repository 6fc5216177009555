/**
 * `deno task site`: writes the pages that need no server as static files: the stage, lessons,
 * exercises, staleness, experiments that run in the browser, and reports. Any file host can serve
 * them, even below a path, so a class needs no installation.
 *
 * The dashboard itself renders the pages. Their links are made relative, and whatever needs a
 * server is left out.
 */
import "./refuse_old_runtime.ts";
import { dirname, join } from "node:path";
import { CATALOGUE } from "../lib/experiments/catalogue/catalogue.ts";
import { ENGINES } from "../lib/experiments/experiment.ts";
import { fetchPackages } from "../cluster/launcher/package_cache.ts";
import { RunStore } from "../server/runs/run_store.ts";
import { manifest } from "../routes/manifest.ts";
import { buildAssets } from "../server/assets.ts";
import { ClusterRegistry } from "../server/clusters/registry.ts";
import { createDashboard } from "../server/dashboard.ts";
import { Laboratory } from "../server/runs/laboratory.ts";
import { EXERCISES, LESSONS, WORKED_EXERCISES } from "../server/pages/lessons.ts";
import { MANUAL_PAGES } from "../server/pages/manual.ts";
import { userCommand } from "./dynamo/user_command.ts";
import { EXIT_REFUSED, fail, readArguments, writeAll } from "./options.ts";
import { REPORT, reportsBelow } from "./site/reports.ts";
import { relativePage, reportInSite, siteFiles } from "./site/static_page.ts";

interface Flags {
  readonly out: string;
  readonly reports?: string;
}

const HOST = "127.0.0.1";

const PAGES: readonly string[] = [
  "/",
  "/learn",
  ...[...LESSONS, ...WORKED_EXERCISES].map(({ id }) => `/learn/${id}`),
  "/learn/own",
  "/learn/bugs",
  ...EXERCISES.map(({ id }) => `/learn/bugs/${id}`),
  "/simulate",
  ...Object.keys(MANUAL_PAGES).map((name) => `/docs/${name}`),
  "/choose",
  "/pbs",
  "/experiments",
  ...CATALOGUE.map(({ name }) => `/experiments/${name}`),
  "/experiments/own",
];

function readFlags(): Flags {
  const command = userCommand("site", "Writes the pages that need no server as static files.")
    .option("--out <dir>", "directory for the site, which is created", "out/site")
    .option(
      "--reports <dir>",
      "also publish the reports below this directory (experiment run --out)",
    );
  readArguments(command);
  return command.opts<Flags>();
}

/**
 * Creates the dashboard in this process, without a cluster or a socket. The returned `read` renders
 * the page at a path.
 */
async function pageSource() {
  const assets = await buildAssets(fetchPackages);
  if (assets.warning !== null) fail(assets.warning, 1);
  const unavailable = () => Promise.reject(new Error("A static site has no server"));
  const laboratory = await Laboratory.open(
    await RunStore.open(null),
    () => ({ ended: unavailable(), stop: () => {} }),
    ENGINES.filter((engine) => engine !== "live"),
  );
  const dashboard = createDashboard({
    manifest,
    registry: new ClusterRegistry({ launch: unavailable, loadSender: () => unavailable }),
    laboratory: () => Promise.resolve(laboratory),
    isStatic: true,
    assets: Promise.resolve(assets),
    onError: (error) => {
      throw error;
    },
  });
  const read = async (path: string) => {
    const answer = await dashboard(
      new Request(`http://${HOST}${path}`, { headers: { Host: HOST } }),
    );
    if (!answer.ok) throw new Error(`${path} answers ${answer.status}`);
    return await answer.text();
  };
  return { assets, read, close: () => laboratory.runs.close() };
}

async function write(path: string, content: string | Uint8Array): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeFile(
    path,
    typeof content === "string" ? new TextEncoder().encode(content) : content,
  );
}

async function main(): Promise<void> {
  const { out, reports: folder } = readFlags();
  const reports = folder === undefined ? new Map<string, string>() : await reportsBelow(folder)
    .catch(() => fail(`--reports must be a directory: '${folder}' is not`, EXIT_REFUSED));
  if (folder !== undefined && reports.size === 0) {
    fail(`--reports must have ${REPORT} in it or below: '${folder}' has none`, EXIT_REFUSED);
  }
  const { assets, read, close } = await pageSource();
  const pages = [...PAGES, ...(reports.size > 0 ? ["/reports"] : [])];
  try {
    for (const [path, { body }] of assets.files) await write(join(out, path), body);
    for (const [path, text] of Object.entries(siteFiles([...reports.keys()]))) {
      await write(join(out, path), text);
    }
    for (const path of PAGES) {
      await write(join(out, path, "index.html"), relativePage(await read(path), path, pages));
    }
    for (const { id } of [...LESSONS, ...WORKED_EXERCISES]) {
      await write(join(out, "learn", `${id}.json`), await read(`/learn/${id}.json`));
    }
    for (const [name, html] of reports) {
      await write(join(out, "reports", name, "index.html"), reportInSite(html));
    }
  } catch (error) {
    const isUnwritable = error instanceof Deno.errors.PermissionDenied ||
      error instanceof Deno.errors.NotADirectory;
    if (!isUnwritable) throw error;
    fail(`--out must be a directory that can be written: '${out}': ${error.message}`, EXIT_REFUSED);
  }
  await close();
  writeAll(
    Deno.stdout,
    `${pages.length} pages and ${reports.size} reports are in ${out}. Any file host can serve them:\n` +
      `  npx --yes serve ${out}\n`,
  );
}

if (import.meta.main) await main();
