/** Entry of the bundle of a run's page. */
import { hydrateIsland } from "./hydrate.tsx";
import { RunPage, type RunPageProps } from "../islands/experiments/run_page.tsx";

hydrateIsland((props: RunPageProps) => <RunPage {...props} />);
