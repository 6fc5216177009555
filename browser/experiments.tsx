/** Entry of the bundle of the catalogue's page. */
import {
  ExperimentsPage,
  type ExperimentsPageProps,
} from "../islands/experiments/experiments_page.tsx";
import { hydrateIsland } from "./hydrate.tsx";

hydrateIsland((props: ExperimentsPageProps) => <ExperimentsPage {...props} />);
