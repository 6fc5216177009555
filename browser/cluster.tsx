/** Entry of the cluster page's bundle. */
import { ClusterPage, type ClusterPageProps } from "../islands/cluster.tsx";
import { hydrateIsland } from "./hydrate.tsx";

hydrateIsland((props: ClusterPageProps) => <ClusterPage {...props} />);
