// The tab panels below the summary. Expensive panels render lazily, when their tab is selected.

import { byId } from "../common/dom.js";

export class Panels {
  /** The visible panel's ID. */
  selected = null;
  /** The current scenario, or null until its run finishes. */
  scenario = null;
  /** The scenario text that each panel last rendered, keyed by panel ID. */
  drawn = new Map();

  /** `renderers` maps a panel ID to a function that renders a scenario in that panel. */
  constructor(host, renderers) {
    this.renderers = renderers;
    this.tabs = [...host.querySelectorAll("[role=tab]")];

    for (const tab of this.tabs) {
      tab.addEventListener("click", () => this.choose(panelFor(tab).id));
      tab.addEventListener("keydown", (event) => this.key(event));
    }
  }

  /** Resets the panels for a new scenario and selects panel `id`. */
  clear(id) {
    this.scenario = null;
    this.drawn.clear();
    byId("world").replaceChildren();
    this.choose(id);
  }

  choose(id) {
    this.selected = id;
    for (const tab of this.tabs) {
      const isSelected = panelFor(tab).id === id;
      tab.setAttribute("aria-selected", String(isSelected));
      tab.tabIndex = isSelected ? 0 : -1;
      panelFor(tab).hidden = !isSelected;
    }
    this.draw();
  }

  /** Switches tabs on the left and right arrow keys, wrapping at either end. */
  key(event) {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step) return;

    const index = this.tabs.indexOf(event.target) + step;
    const tab = this.tabs.at(index % this.tabs.length);
    this.choose(panelFor(tab).id);
    tab.focus();
  }

  show(scenario) {
    this.scenario = scenario;
    this.draw();
  }

  /** Suspends rendering after a scenario change, until the new run finishes. */
  outdate() {
    this.scenario = null;
  }

  draw() {
    const { scenario, selected } = this;
    if (!scenario || this.drawn.get(selected) === scenario.text) return;

    this.drawn.set(selected, scenario.text);
    this.renderers[selected]?.(scenario);
  }
}

function panelFor(tab) {
  return byId(tab.getAttribute("aria-controls"));
}
