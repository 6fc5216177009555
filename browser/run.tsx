/** Entry of the bundle of a run's page. */
import { hydrateIsland } from "./hydrate.tsx";
import { RunPage, type RunPageProps } from "../islands/run.tsx";

hydrateIsland((props: RunPageProps) => <RunPage {...props} />);
