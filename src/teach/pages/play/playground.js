// The present scenario. Each change of it is checked and run, and all parts of the page follow.

import { byId } from "../common/dom.js";
import { createEngine } from "../engine/engine.js";
import { addressOf, reportBadLink, scenarioAt } from "./address.js";
import { Controls } from "./controls.js";
import { Editor, errorList } from "./editor.js";
import { Lessons } from "./lessons.js";
import { Chooser } from "./library.js";
import { addMapTool } from "./map_tool.js";
import { Panels } from "./panels.js";
import { showPlayback } from "./playback.js";
import { Presentation } from "./presentation.js";
import { Results } from "./results.js";

/** The text is checked after a pause of this many milliseconds in the typing. */
const TYPING_PAUSE = 200;

export class Playground {
  /** The `name` and `text` of the present scenario, which may be invalid. */
  scenario = null;
  /** Changes of the scenario take turns, so that each builds on the one before it. */
  queue = Promise.resolve();
  queued = 0;
  typingTimer = null;

  constructor(parts, library) {
    this.library = library;
    // Checks are quick, and must not wait for a simulation.
    this.checker = createEngine(parts);
    const explainer = createEngine(parts);
    const ask = (request) => explainer.ask(request);

    this.results = new Results(createEngine(parts), {
      onFinished: (scenario) => this.panels.show(scenario),
      onFailure: (message) => this.showErrors([{ message }]),
    });
    this.chooser = new Chooser(library, { onChoose: (name) => this.choose(name) });
    this.editor = new Editor(byId("code"), { onEdit: (text) => this.type(text) });
    this.panels = new Panels(byId("panels"), {
      world: (scenario) => showPlayback(byId("world"), scenario, ask),
    });

    const onChoose = (control, choice) => this.enqueue(() => this.applyChoice(control, choice));
    this.controls = new Controls(byId("controls"), {
      onChoose,
      onSolve: (control) => this.solve(control),
    });
    addMapTool({ onChoose });

    this.lessons = new Lessons(byId("lesson"), library.lessons, {
      simulator: explainer,
      checker: this.checker,
      onReveal: () => this.presentation.revealed(),
      onNext: (name) => this.choose(name),
      onExplore: async (scenario) => {
        await this.open(scenario);
        this.saveAddress({ isNewEntry: true });
      },
    });
    this.presentation = new Presentation(this.lessons, { onStep: () => this.saveAddress() });
  }

  /** Opens a scenario of the library. */
  async choose(name) {
    await this.open(this.library.get(name));
    this.saveAddress({ isNewEntry: true });
    if (this.presentation.isOn) this.presentation.go(0);
  }

  open(scenario) {
    clearTimeout(this.typingTimer);
    return this.enqueue(() => {
      const { name } = scenario;
      if (this.scenario?.name !== name) {
        this.results.clear();
        this.controls.show([]);
        this.panels.clear("charts");
        byId("title").textContent = name;
      }

      const isLesson = this.lessons.open(scenario);
      byId("app").hidden = isLesson;
      byId("present").hidden = !isLesson;
      this.setScenario(scenario);
    });
  }

  type(text) {
    this.scenario = { ...this.scenario, text };
    this.results.outdate();
    clearTimeout(this.typingTimer);
    this.typingTimer = setTimeout(() => this.enqueue(() => this.saveAddress()), TYPING_PAUSE);
  }

  /** Makes a change after all earlier ones. Only the last of them is checked and run. */
  enqueue(change) {
    this.results.outdate();
    this.panels.outdate();
    for (const id of ["rejection", "solution", "bad-link"]) byId(id).replaceChildren();

    this.queued += 1;
    this.queue = this.queue
      .then(change)
      .catch(reportError)
      .then(() => {
        this.queued -= 1;
        if (this.queued === 0 && !this.lessons.lesson) this.checkAndRun();
      });
    return this.queue;
  }

  async applyChoice(control, choice) {
    const { scenario } = this;
    const changed = await this.checker.ask({ request: "change", ...scenario, control, choice });
    if (!changed || this.scenario !== scenario) return;
    if (changed.failure) {
      byId("rejection").textContent = `${control} not changed: ${changed.failure}`;
      return;
    }

    this.setScenario({ name: scenario.name, text: changed.text });
    await this.saveAddress({ isNewEntry: true });
  }

  /** Searches for a setting's best value, and then enters it. Any other change cancels the search. */
  solve(button) {
    this.enqueue(async () => {
      if (this.queued > 1) return;
      const solved = await this.results.solve(this.scenario, button);
      if (!solved) return;

      byId(solved.choice ? "solution" : "rejection").textContent = solved.failure ?? solved.verdict;
      if (solved.choice) await this.applyChoice(solved.control, solved.choice);
    });
  }

  setScenario({ name, text }) {
    this.scenario = { name, text };
    if (this.editor.text !== text) this.editor.text = text;
  }

  async checkAndRun() {
    const { scenario } = this;
    const checked = await this.checker.ask({ request: "check", ...scenario });
    if (!checked || this.scenario !== scenario || this.queued > 0) return;

    const errors = checked.failure ? [{ message: checked.failure }] : (checked.errors ?? []);
    this.showErrors(errors);
    byId("controls").inert = errors.length > 0;
    if (errors.length > 0) return;

    byId("title").textContent = checked.title || scenario.name;
    this.controls.show(checked.controls);
    this.results.start(scenario, checked);
  }

  /** Shows errors in place of the summary, and marks them in the text. An empty list clears them. */
  showErrors(errors) {
    const goTo = (span) => {
      this.panels.choose("text");
      this.editor.select(span);
    };
    this.editor.draw(errors);
    byId("errors").replaceChildren(...errorList(errors, this.editor.text, goTo));

    if (errors.length > 0) this.results.fail();
  }

  /** Writes the scenario into the address. A new entry of the history lets Back return. */
  async saveAddress({ isNewEntry = false } = {}) {
    const { scenario } = this;
    const address = (await addressOf(scenario, this.library)) + this.presentation.address;
    if (this.scenario !== scenario || address === location.hash) return;

    // Unlike a change of `location.hash`, these do not reopen the scenario.
    if (isNewEntry) history.pushState(null, "", address);
    else history.replaceState(null, "", address);
  }

  /** Follows the address after Back, Forward or a pasted link. */
  async followAddress() {
    const address = location.hash;
    const scenario = await scenarioAt(address, this.library);

    // Addresses decode in any order, and a pending change may write a new one. The latest wins.
    await this.queue;
    if (address !== location.hash) return;

    const isOpen = scenario?.name === this.scenario.name && scenario.text === this.scenario.text;
    if (scenario && !isOpen) await this.open(scenario);
    if (!scenario) reportBadLink(address);
    this.presentation.follow(location.hash);
  }
}
