/** The page's address says what is on the stage: a plot, an example, or the run of a link. */
import { EXAMPLES } from "../timeline/examples.ts";
import { LinkError, readLink } from "../timeline/link.ts";
import type { CartStage } from "./cart_stage.ts";
import { PlotError, queryOf, readPlot } from "./plot.ts";

export class Address {
  /** The address of what is shown. A jump within the page changes the address, but not this. */
  private shown: string | null = null;

  constructor(readonly stage: CartStage) {
    stage.onPlot = (plot) => this.push(queryOf(plot));
  }

  /** Shows what the address says, also after Back and Forward. Returns what ends that. */
  follow(): () => void {
    const show = () => void this.show();
    show();
    addEventListener("popstate", show);
    return () => removeEventListener("popstate", show);
  }

  go(query: string): void {
    this.push(query);
    this.shown = null;
    void this.show();
  }

  backToCart(): void {
    this.go(queryOf(this.stage.plot.value));
  }

  private push(query: string): void {
    if (query !== present()) history.pushState(null, "", location.pathname + query);
    this.shown = present();
  }

  private async show(): Promise<void> {
    // The form that starts a cluster had this address.
    if (location.hash === "#start") return location.replace("clusters#start");
    if (present() === this.shown) return;
    this.shown = present();
    const { stage, stage: { machine } } = this;
    const id = new URLSearchParams(location.search).get("example");
    const example = EXAMPLES.find((each) => each.id === id);
    try {
      const linked = await readLink(location.hash);
      machine.playing.value = false;
      if (linked !== null) machine.open(linked.scenario, linked);
      else if (example !== undefined) machine.open(example.scenario);
      else if (id !== null) throw new PlotError(`There is no example named '${id}'.`);
      else stage.show(readPlot(location.search));
    } catch (error) {
      if (!(error instanceof LinkError || error instanceof PlotError)) throw error;
      machine.refusal.value = error.message;
    }
  }
}

function present(): string {
  return location.search + (location.hash.startsWith("#run=") ? location.hash : "");
}
