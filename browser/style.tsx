/** Entry of the style page's bundle. */
import { hydrateIsland } from "./hydrate.tsx";
import { StylePage } from "../islands/style.tsx";

hydrateIsland(() => <StylePage />);
