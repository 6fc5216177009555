/**
 * Keeps the front page and its URL in step. The URL holds a plot (the user's knobs and actions),
 * the id of an example, or a linked run. At `/`, a URL with none of these shows the story.
 */
import { signal } from "@preact/signals";
import { EXAMPLES } from "../time_machine/examples.ts";
import { LinkError, linkTo, readLink } from "../time_machine/link.ts";
import { BEATS, opensStory } from "./beats.ts";
import type { CartStage } from "./cart_stage.ts";
import { PlotError, queryOf, readPlot } from "./plot.ts";
import { FIRST_VIEW, readView } from "./views.ts";

export class Address {
  readonly isDrawerOpen = signal(false);
  /**
   * The URL part that describes what is shown. A link within the page changes the URL, but not this
   * value.
   */
  private shown: string | null = null;

  /**
   * `hasDrawerOpen` is true at `/simulate`, where the drawer is open unless the URL says otherwise,
   * and which has no story.
   */
  constructor(readonly stage: CartStage, private readonly hasDrawerOpen: boolean) {
    stage.onPlot = () => this.push(this.query);
    // The story's address stays bare, so the history entry keeps its beat for Back.
    stage.onBeat = (beat) => history.replaceState({ beat }, "");
    stage.onView = () => this.replace();
    stage.onChanged = () => void this.pushLink();
  }

  toggleDrawer(): void {
    this.isDrawerOpen.value = !this.isDrawerOpen.value;
    this.replace();
  }

  /**
   * Shows what the URL describes, at once and after each Back or Forward. Returns a function that
   * stops this.
   */
  follow(): () => void {
    // A reload, or a link to the same address, must begin the story anew. The browser keeps the
    // history entry's beat in both cases, so it is cleared here.
    const [arrival] = performance.getEntriesByType("navigation") as PerformanceNavigationTiming[];
    if (arrival?.type !== "back_forward") history.replaceState(null, "");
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
    this.go(this.query);
  }

  /**
   * The URL query for the current knobs, actions, view and drawer state, without default values.
   */
  private get query(): string {
    const view = this.stage.view.peek();
    const isOpen = this.isDrawerOpen.peek();
    const parts = [
      queryOf(this.stage.plot.peek()).slice(1),
      view === FIRST_VIEW ? "" : `view=${view}`,
      isOpen === this.hasDrawerOpen ? "" : `drawer=${isOpen}`,
    ].filter((part) => part !== "");
    if (parts.length > 0) return `?${parts.join("&")}`;
    // At `/`, an empty query would mean the story.
    return this.hasDrawerOpen ? "" : `?view=${view}`;
  }

  /** Returns the query `search` with its `view` parameter set to the current view. */
  private withView(search: string): string {
    const given = new URLSearchParams(search);
    const view = this.stage.view.peek();
    if (view === FIRST_VIEW) given.delete("view");
    else given.set("view", view);
    return given.size === 0 ? "" : `?${given}`;
  }

  /**
   * Updates the URL without a new history entry, so that Back skips changes of the view or the
   * drawer.
   */
  private replace(): void {
    const isOwn = this.stage.isOwn.peek();
    const address = isOwn ? this.query : this.withView(location.search) + location.hash;
    history.replaceState(null, "", location.pathname + address);
    this.shown = present();
  }

  /**
   * Adds a history entry with a link to the run. A run that is too large for a link still gets an
   * entry.
   */
  private async pushLink(): Promise<void> {
    const { linked } = this.stage.machine;
    const fragment = linked && await linkTo(linked);
    const address = fragment === null ? location.search : this.withView("") + fragment;
    history.pushState(null, "", location.pathname + address);
    this.shown = fragment && present();
  }

  private push(query: string): void {
    if (query !== present()) history.pushState(null, "", location.pathname + query);
    this.shown = present();
  }

  private async show(): Promise<void> {
    if (present() === this.shown) return;
    this.shown = present();
    const { stage } = this;
    const { machine } = stage;
    const given = new URLSearchParams(location.search);
    this.isDrawerOpen.value = (given.get("drawer") ?? `${this.hasDrawerOpen}`) === "true";
    if (!this.hasDrawerOpen && opensStory(location)) {
      return stage.tell(history.state?.beat in BEATS ? history.state.beat : 0);
    }
    stage.beat.value = null;
    const id = given.get("example");
    const example = EXAMPLES.find((each) => each.id === id);
    try {
      const linked = await readLink(location.hash);
      machine.playing.value = false;
      stage.view.value = readView(location.search);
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
