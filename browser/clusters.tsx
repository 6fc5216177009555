/** Entry of the front page's bundle. */
import { ClustersPage, type ClustersPageProps } from "../islands/clusters.tsx";
import { hydrateIsland } from "./hydrate.tsx";

hydrateIsland((props: ClustersPageProps) => <ClustersPage {...props} />);
