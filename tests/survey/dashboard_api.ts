/** Surveys the dashboard: its pages, and its API with a cluster that changes. */
import { join } from "node:path";
import { until } from "../support/until.ts";
import type { Checkout, Server } from "./checkout.ts";
import { Caller } from "./http.ts";
import type { Names } from "./names.ts";

const CLUSTER = "/api/clusters/c";
/** The index pages. The survey lists the pages that they link to. */
const INDEXES = ["/", "/clusters/c", "/learn", "/learn/bugs", "/experiments"];

interface Cluster {
  readonly state: string;
  readonly nodes: readonly { readonly status: unknown; readonly exit: unknown }[];
}

/** Starts a dashboard without a cluster. The result's `announced` is the dashboard's URL. */
export function serveDashboard(checkout: Checkout, data: string): Promise<Server> {
  const keepsRuns = checkout.has("routes/api/runs");
  const flags = ["--port", "0", "--no-cluster", ...keepsRuns ? ["--data", data] : []];
  return checkout.serve("main.ts", flags, /http:\/\/127\.0\.0\.1:\d+(?=\/)/);
}

export async function surveyDashboard(checkout: Checkout, names: Names): Promise<void> {
  await using server = await serveDashboard(checkout, join(checkout.scratch, "dashboard"));
  const api = new Caller(names, "dashboard", server.announced);
  names.addOperations("dashboard", await api.get("/api/openapi.json"));
  const untilCluster = (what: string, holds: (cluster: Cluster) => boolean) =>
    until(what, async () => holds(await api.get(CLUSTER)));
  await api.peek("POST /api/clusters", { body: { name: "c", nodes: 3, partitions: 8 } });
  await untilCluster(
    "the status of all nodes",
    ({ state, nodes }) => state === "running" && nodes.every(({ status }) => status !== null),
  );
  await using events = await api.follow(`${CLUSTER}/events`);
  await api.add("POST /api/clusters", { body: { nodes: 0 } });
  await api.add("GET /api/clusters/none");
  await api.add(`PUT ${CLUSTER}/kv/a?w=3`, { body: "one" });
  await api.add(`GET ${CLUSTER}/kv/a?r=3`, { headers: { accept: "application/json" } });
  await api.add(`GET ${CLUSTER}/ring/a`);
  await api.peek(`POST ${CLUSTER}/load`, { body: { operation: "put", count: 20 } });
  await until(
    "the end of the load",
    async () => (await api.get<{ state: string }>(`${CLUSTER}/load/1`)).state === "done",
  );
  await api.add(`GET ${CLUSTER}/load/1`);
  await addPages(api, names);
  await addForms(api, names);
  await api.add(`GET ${CLUSTER}/transfers`);

  await api.add(`POST ${CLUSTER}/nodes?plan=true`);
  await api.peek(`POST ${CLUSTER}/nodes/n3/kill`, {});
  await untilCluster("the end of n3", ({ nodes }) => nodes.some(({ exit }) => exit !== null));
  await api.add(`GET ${CLUSTER}`);
  await api.add("GET /api/clusters");
  await using later = await api.follow(`${CLUSTER}/events`);
  await later.add(["cluster"]);
  await api.add(`DELETE ${CLUSTER}/nodes/n3`);

  await events.add(["nodes", "ring", "load"], 1);
}

/** Paths that must work although no index page links to them. */
const UNLINKED = ["/api/docs", "/simulate", "/learn/original-bug", "/learn/tombstones"];

async function addPages(api: Caller, names: Names): Promise<void> {
  for (const index of INDEXES) {
    const response = await fetch(`${api.url}${index}`);
    const html = await response.text();
    if (!response.ok) continue;
    for (const [, path] of html.matchAll(/<a [^>]*?href="(\/[^"?#]*)/g)) {
      if (!path?.includes("/load/")) names.add(`page ${path}`);
    }
  }
  for (const path of UNLINKED) {
    const response = await fetch(`${api.url}${path}`);
    await response.text();
    if (response.ok) names.add(`page ${path}`);
  }
}

/** URLs that people share because their query fills in a form. */
const FILLED = [
  ..."read-heavy write-heavy original-reads original-writes".split(" ")
    .map((preset) => `/?preset=${preset}`),
  "/choose?zones=2&zoneLatency=3&latency=1&rate=500&nodeRate=900&keys=7000&nodeKeys=8000" +
  "&survive=none&fresh=0.9&p99Ms=80",
  "/experiments/sibling-explosion?seed=7&set.writes=12",
];

/**
 * Adds to the survey the form values that each query sets. Defaults are left out, as they may
 * change.
 */
async function addForms(api: Caller, names: Names): Promise<void> {
  const valuesAt = async (address: string) => {
    const response = await fetch(`${api.url}${address}`);
    const html = await response.text();
    return new Set(response.ok ? formValues(html) : []);
  };
  for (const address of FILLED) {
    const usual = await valuesAt(address.split("?")[0] as string);
    for (const value of (await valuesAt(address)).difference(usual)) {
      names.add(`address ${address} fills ${value}`);
    }
  }
}

/** Returns the values that a page's forms would submit, each as `name=value`. */
function formValues(html: string): string[] {
  const attribute = (tag: string, name: string) => new RegExp(` ${name}="(.*?)"`).exec(tag)?.[1];
  return (html.match(/<input [^>]*>|<select [^]*?<\/select>/g) ?? []).flatMap((field) => {
    if (/type="(checkbox|radio)"/.test(field) && !/ checked\b/.test(field)) return [];
    const chosen = /<option[^>]* selected\b[^>]*>/.exec(field)?.[0] ?? field;
    const name = attribute(field, "name");
    const value = attribute(chosen, "value");
    return name === undefined || value === undefined ? [] : [`${name}=${value}`];
  });
}
