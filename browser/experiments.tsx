/** Entry of the bundle of the catalogue's page. */
import { ExperimentsPage, type ExperimentsPageProps } from "../islands/experiments.tsx";
import { hydrateIsland } from "./hydrate.tsx";

hydrateIsland((props: ExperimentsPageProps) => <ExperimentsPage {...props} />);
