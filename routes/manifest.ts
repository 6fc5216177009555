/**
 * All route files and special files below `routes/`. Fresh would find them itself. A test compares
 * this list with the folder.
 */
import type { RouteFiles } from "../server/define.ts";
import * as app from "./_app.tsx";
import * as error from "./_error.tsx";
import * as middleware from "./_middleware.ts";
import * as apiClusterAct from "./api/clusters/[id]/[act].ts";
import * as apiAcceptLoss from "./api/clusters/[id]/accept-loss.ts";
import * as apiAutoscale from "./api/clusters/[id]/autoscale.ts";
import * as apiEvents from "./api/clusters/[id]/events.ts";
import * as apiFault from "./api/clusters/[id]/faults/[fault].ts";
import * as apiFaults from "./api/clusters/[id]/faults/index.ts";
import * as apiCluster from "./api/clusters/[id]/index.ts";
import * as apiKeys from "./api/clusters/[id]/kv/index.ts";
import * as apiKey from "./api/clusters/[id]/kv/[key].ts";
import * as apiLoad from "./api/clusters/[id]/load/[run]/index.ts";
import * as apiLoadFile from "./api/clusters/[id]/load/[run]/files/[file].ts";
import * as apiLoadStop from "./api/clusters/[id]/load/[run]/stop.ts";
import * as apiLoads from "./api/clusters/[id]/load/index.ts";
import * as apiNodeAct from "./api/clusters/[id]/nodes/[node]/[act].ts";
import * as apiNode from "./api/clusters/[id]/nodes/[node]/index.ts";
import * as apiNodeReplace from "./api/clusters/[id]/nodes/[node]/replace.ts";
import * as apiNodes from "./api/clusters/[id]/nodes/index.ts";
import * as apiPlan from "./api/clusters/[id]/plans/[plan].ts";
import * as apiKeyOnRing from "./api/clusters/[id]/ring/[key].ts";
import * as apiTransfers from "./api/clusters/[id]/transfers.ts";
import * as apiClusters from "./api/clusters/index.ts";
import * as apiDocs from "./api/docs.tsx";
import * as apiExperiments from "./api/experiments.ts";
import * as apiDescription from "./api/openapi.json.ts";
import * as apiRunEvents from "./api/runs/[id]/events.ts";
import * as apiRunFile from "./api/runs/[id]/files/[file].ts";
import * as apiRun from "./api/runs/[id]/index.ts";
import * as apiRunReport from "./api/runs/[id]/report.ts";
import * as apiRunResume from "./api/runs/[id]/resume.ts";
import * as apiRunStop from "./api/runs/[id]/stop.ts";
import * as apiRuns from "./api/runs/index.ts";
import * as asset from "./assets/[hash]/[...file].ts";
import * as cluster from "./clusters/[id].tsx";
import * as clusterAct from "./clusters/[id]/[act].ts";
import * as clusterAcceptLoss from "./clusters/[id]/accept-loss.tsx";
import * as clusterCommit from "./clusters/[id]/commit.tsx";
import * as clusterDiscard from "./clusters/[id]/discard.ts";
import * as clusterFaults from "./clusters/[id]/faults/index.ts";
import * as clusterFaultsEnd from "./clusters/[id]/faults/end.ts";
import * as clusterEnd from "./clusters/[id]/end.ts";
import * as clusterKey from "./clusters/[id]/kv.tsx";
import * as clusterLoad from "./clusters/[id]/load.ts";
import * as clusterNodeAct from "./clusters/[id]/nodes/[node]/[act].ts";
import * as clusterPlan from "./clusters/[id]/plan.tsx";
import * as clusters from "./clusters/index.tsx";
import * as experiment from "./experiments/[name].tsx";
import * as experiments from "./experiments/index.tsx";
import * as ownExperiment from "./experiments/own.tsx";
import * as manual from "./docs/[page].tsx";
import * as icon from "./icon.svg.ts";
import * as front from "./index.tsx";
import * as learn from "./learn/index.tsx";
import * as lesson from "./learn/[lesson].tsx";
import * as bugs from "./learn/bugs/index.tsx";
import * as bug from "./learn/bugs/[lesson].tsx";
import * as ownLesson from "./learn/own.tsx";
import * as choose from "./choose.tsx";
import * as pbs from "./pbs.tsx";
import * as run from "./runs/[id].tsx";
import * as runAct from "./runs/[id]/[act].ts";
import * as compare from "./runs/compare.tsx";
import * as runs from "./runs/index.tsx";
import * as simulate from "./simulate.tsx";
import * as style from "./style.tsx";

export const manifest: RouteFiles = {
  "./_app.tsx": app,
  "./_error.tsx": error,
  "./_middleware.ts": middleware,
  "./api/clusters/[id]/[act].ts": apiClusterAct,
  "./api/clusters/[id]/accept-loss.ts": apiAcceptLoss,
  "./api/clusters/[id]/autoscale.ts": apiAutoscale,
  "./api/clusters/[id]/events.ts": apiEvents,
  "./api/clusters/[id]/faults/[fault].ts": apiFault,
  "./api/clusters/[id]/faults/index.ts": apiFaults,
  "./api/clusters/[id]/index.ts": apiCluster,
  "./api/clusters/[id]/kv/[key].ts": apiKey,
  "./api/clusters/[id]/kv/index.ts": apiKeys,
  "./api/clusters/[id]/load/[run]/index.ts": apiLoad,
  "./api/clusters/[id]/load/[run]/files/[file].ts": apiLoadFile,
  "./api/clusters/[id]/load/[run]/stop.ts": apiLoadStop,
  "./api/clusters/[id]/load/index.ts": apiLoads,
  "./api/clusters/[id]/nodes/[node]/[act].ts": apiNodeAct,
  "./api/clusters/[id]/nodes/[node]/index.ts": apiNode,
  "./api/clusters/[id]/nodes/[node]/replace.ts": apiNodeReplace,
  "./api/clusters/[id]/nodes/index.ts": apiNodes,
  "./api/clusters/[id]/plans/[plan].ts": apiPlan,
  "./api/clusters/[id]/ring/[key].ts": apiKeyOnRing,
  "./api/clusters/[id]/transfers.ts": apiTransfers,
  "./api/clusters/index.ts": apiClusters,
  "./api/docs.tsx": apiDocs,
  "./api/experiments.ts": apiExperiments,
  "./api/openapi.json.ts": apiDescription,
  "./api/runs/[id]/events.ts": apiRunEvents,
  "./api/runs/[id]/files/[file].ts": apiRunFile,
  "./api/runs/[id]/index.ts": apiRun,
  "./api/runs/[id]/report.ts": apiRunReport,
  "./api/runs/[id]/resume.ts": apiRunResume,
  "./api/runs/[id]/stop.ts": apiRunStop,
  "./api/runs/index.ts": apiRuns,
  "./assets/[hash]/[...file].ts": asset,
  "./clusters/[id].tsx": cluster,
  "./clusters/[id]/[act].ts": clusterAct,
  "./clusters/[id]/accept-loss.tsx": clusterAcceptLoss,
  "./clusters/[id]/commit.tsx": clusterCommit,
  "./clusters/[id]/discard.ts": clusterDiscard,
  "./clusters/[id]/end.ts": clusterEnd,
  "./clusters/[id]/faults/end.ts": clusterFaultsEnd,
  "./clusters/[id]/faults/index.ts": clusterFaults,
  "./clusters/[id]/kv.tsx": clusterKey,
  "./clusters/[id]/load.ts": clusterLoad,
  "./clusters/[id]/nodes/[node]/[act].ts": clusterNodeAct,
  "./clusters/[id]/plan.tsx": clusterPlan,
  "./clusters/index.tsx": clusters,
  "./experiments/[name].tsx": experiment,
  "./experiments/index.tsx": experiments,
  "./experiments/own.tsx": ownExperiment,
  "./docs/[page].tsx": manual,
  "./icon.svg.ts": icon,
  "./index.tsx": front,
  "./learn/[lesson].tsx": lesson,
  "./learn/bugs/[lesson].tsx": bug,
  "./learn/bugs/index.tsx": bugs,
  "./learn/index.tsx": learn,
  "./learn/own.tsx": ownLesson,
  "./choose.tsx": choose,
  "./pbs.tsx": pbs,
  "./runs/[id].tsx": run,
  "./runs/[id]/[act].ts": runAct,
  "./runs/compare.tsx": compare,
  "./runs/index.tsx": runs,
  "./simulate.tsx": simulate,
  "./style.tsx": style,
};
