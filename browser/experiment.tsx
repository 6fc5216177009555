/** Entry of the bundle of an experiment's page. */
import { ExperimentPage, type ExperimentPageProps } from "../islands/experiment.tsx";
import { hydrateIsland } from "./hydrate.tsx";

hydrateIsland((props: ExperimentPageProps) => <ExperimentPage {...props} />);
