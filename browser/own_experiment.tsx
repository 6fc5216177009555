/** Entry of the bundle of the page for own experiments. */
import { hydrateIsland } from "./hydrate.tsx";
import { OwnExperimentPage, type OwnExperimentPageProps } from "../islands/own_experiment.tsx";

hydrateIsland((props: OwnExperimentPageProps) => <OwnExperimentPage {...props} />);
