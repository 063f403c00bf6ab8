// The panels below the answer. One is open at a time, and costly ones are only drawn then.

import { byId } from "../common/dom.js";

export class Panels {
  /** The id of the open panel. */
  selected = null;
  /** The finished run of the present scenario; null while there is none. */
  run = null;
  /** By id, the text of the scenario that a panel shows. */
  drawn = new Map();

  /** `drawers` has, by id, the function that draws a panel for a finished run. */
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
    this.run = null;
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

  /** Arrow keys select the neighbouring tab. */
  key(event) {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key];
    if (!step) return;

    const position = this.tabs.indexOf(event.target) + step;
    const tab = this.tabs.at(position % this.tabs.length);
    this.choose(panelOf(tab).id);
    tab.focus();
  }

  show(run) {
    this.run = run;
    this.draw();
  }

  /** The scenario has changed, so nothing is drawn until its run has finished. */
  outdate() {
    this.run = null;
  }

  draw() {
    const { run, selected } = this;
    if (!run || this.drawn.get(selected) === run.scenario.text) return;

    this.drawn.set(selected, run.scenario.text);
    this.drawers[selected]?.(run);
  }
}

function panelOf(tab) {
  return byId(tab.getAttribute("aria-controls"));
}
