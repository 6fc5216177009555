/** Entry of the PBS page's bundle. */
import { hydrateIsland } from "./hydrate.tsx";
import { PbsPage, type PbsPageProps } from "../islands/pbs.tsx";

hydrateIsland((props: PbsPageProps) => <PbsPage {...props} />);
