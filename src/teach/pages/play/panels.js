// The panels below the summary. One is open at a time, and costly ones are only drawn then.

import { byId } from "../common/dom.js";

export class Panels {
  /** The id of the open panel. */
  selected = null;
  /** The current scenario once its run has finished; otherwise null. */
  scenario = null;
  /** By id, the text of the scenario that a panel shows. */
  drawn = new Map();

  /** `drawers` has, by id, the function that draws a panel for a scenario. */
  constructor(host, drawers) {
    this.drawers = drawers;
    this.tabs = [...host.querySelectorAll("[role=tab]")];

    for (const tab of this.tabs) {
      tab.addEventListener("click", () => this.choose(panelOf(tab).id));
      tab.addEventListener("keydown", (event) => this.key(event));
    }
  }

  /** Begins another scenario, with one panel open. */
  clear(id) {
    this.scenario = null;
    this.drawn.clear();
    byId("world").replaceChildren();
    this.choose(id);
  }

  choose(id) {
    this.selected = id;
    for (const tab of this.tabs) {
      const isSelected = panelOf(tab).id === id;
      tab.setAttribute("aria-selected", String(isSelected));
      tab.tabIndex = isSelected ? 0 : -1;
      panelOf(tab).hidden = !isSelected;
    }
    this.draw();
  }

  /** Arrow keys select the neighboring tab. */
  key(event) {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step) return;

    const position = this.tabs.indexOf(event.target) + step;
    const tab = this.tabs.at(position % this.tabs.length);
    this.choose(panelOf(tab).id);
    tab.focus();
  }

  show(scenario) {
    this.scenario = scenario;
    this.draw();
  }

  /** The scenario has changed, so nothing is drawn until its run has finished. */
  outdate() {
    this.scenario = null;
  }

  draw() {
    const { scenario, selected } = this;
    if (!scenario || this.drawn.get(selected) === scenario.text) return;

    this.drawn.set(selected, scenario.text);
    this.drawers[selected]?.(scenario);
  }
}

function panelOf(tab) {
  return byId(tab.getAttribute("aria-controls"));
}
