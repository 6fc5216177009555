/** Entry of the time machine's bundle. */
import { hydrateIsland } from "./hydrate.tsx";
import { SimulatePage, type SimulatePageProps } from "../islands/simulate.tsx";

hydrateIsland((props: SimulatePageProps) => <SimulatePage {...props} />);
