// Owns the current scenario. Validates and reruns it after each change and keeps the UI in sync.

import { byId } from "../common/dom.js";
import { createEngine } from "../engine/engine.js";
import { scenarioToHash, reportBadLink, scenarioFromHash } from "./address.js";
import { Controls } from "./controls.js";
import { Editor, errorList } from "./editor.js";
import { offerFixes } from "./fixes.js";
import { Lessons } from "./lessons.js";
import { Chooser } from "./library.js";
import { addMapTool } from "./map_tool.js";
import { Panels } from "./panels.js";
import { showPlayback } from "./playback.js";
import { Presentation } from "./presentation.js";
import { Results } from "./results.js";

/** How long typing must pause before the scenario is validated. */
const TYPING_DEBOUNCE_MS = 200;

export class Playground {
  /** The current scenario, as `{ name, text }`. The text may be invalid. */
  scenario = null;
  /** Serializes scenario changes so that each one sees the previous one's result. */
  queue = Promise.resolve();
  queued = 0;
  typingTimer = null;

  constructor(parts, library) {
    this.library = library;
    // Validation gets its own engine to avoid head-of-line blocking behind a simulation.
    this.checker = createEngine(parts);
    const explainer = createEngine(parts);
    const send = (request) => explainer.ask(request);

    this.results = new Results(createEngine(parts), {
      onFinished: (scenario, validation) => this.showFinished(scenario, validation),
      onFailure: (message) => this.showErrors([{ message }]),
    });
    this.chooser = new Chooser(library, { onChoose: (name) => this.choose(name) });
    this.editor = new Editor(byId("code"), { onEdit: (text) => this.type(text) });
    this.panels = new Panels(byId("panels"), {
      world: (scenario) => showPlayback(byId("world"), scenario, send),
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

  /** Opens a library scenario by name. */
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
        byId("question").textContent = "";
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
    this.typingTimer = setTimeout(() => this.enqueue(() => this.saveAddress()), TYPING_DEBOUNCE_MS);
  }

  /** Queues a change. The scenario is validated and run only once the queue drains. */
  enqueue(change) {
    this.results.outdate();
    this.panels.outdate();
    for (const id of ["rejection", "solution", "fixes", "bad-link"]) byId(id).replaceChildren();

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
    const response = await this.checker.ask({ request: "change", ...scenario, control, choice });
    if (!response || this.scenario !== scenario) return;
    if (response.failure) {
      byId("rejection").textContent = `${control} not changed: ${response.failure}`;
      return;
    }

    await this.rewrite(response.text);
  }

  /** Replaces the scenario's text, in a way that the Back button can undo. */
  async rewrite(text) {
    this.setScenario({ name: this.scenario.name, text });
    await this.saveAddress({ isNewEntry: true });
  }

  showFinished(scenario, { can_fix }) {
    this.panels.show(scenario);
    if (!can_fix) return;

    offerFixes(byId("fixes"), {
      test: () => this.results.testFixes(),
      onApply: ({ name, text }) => {
        this.enqueue(() => this.rewrite(text));
        byId("solution").textContent = `With the fix: ${name}`;
      },
    });
  }

  /** Finds and applies a setting's best value. Any other change cancels the search. */
  solve(button) {
    this.enqueue(async () => {
      if (this.queued > 1) return;
      const solution = await this.results.solve(this.scenario, button);
      if (!solution) return;

      byId(solution.choice ? "solution" : "rejection").textContent =
        solution.failure ?? solution.verdict;
      if (solution.choice) await this.applyChoice(solution.control, solution.choice);
    });
  }

  setScenario({ name, text }) {
    this.scenario = { name, text };
    if (this.editor.text !== text) this.editor.text = text;
  }

  async checkAndRun() {
    const { scenario } = this;
    const validation = await this.checker.ask({ request: "check", ...scenario });
    if (!validation || this.scenario !== scenario || this.queued > 0) return;

    const errors = validation.failure
      ? [{ message: validation.failure }]
      : (validation.errors ?? []);
    this.showErrors(errors);
    byId("controls").inert = errors.length > 0;
    if (errors.length > 0) return;

    byId("title").textContent = validation.title || scenario.name;
    byId("question").textContent = validation.question ?? "";
    this.controls.show(validation.controls);
    this.results.start(scenario, validation);
  }

  /** Replaces the summary with `errors` and underlines them in the editor. Pass `[]` to clear. */
  showErrors(errors) {
    const goTo = (span) => {
      this.panels.choose("text");
      this.editor.select(span);
    };
    this.editor.draw(errors);
    byId("errors").replaceChildren(...errorList(errors, this.editor.text, goTo));

    if (errors.length > 0) this.results.fail();
  }

  /** Saves the scenario in the URL. `isNewEntry` pushes a history entry so Back can undo it. */
  async saveAddress({ isNewEntry = false } = {}) {
    const { scenario } = this;
    const hash = (await scenarioToHash(scenario, this.library)) + this.presentation.address;
    if (this.scenario !== scenario || hash === location.hash) return;

    // Assigning `location.hash` would fire `hashchange` and reopen the scenario.
    if (isNewEntry) history.pushState(null, "", hash);
    else history.replaceState(null, "", hash);
  }

  /** Loads the scenario from the URL after history navigation or a pasted link. */
  async followAddress() {
    const hash = location.hash;
    const scenario = await scenarioFromHash(hash, this.library);

    // Decodes can finish out of order, and a queued change may rewrite the URL. The latest hash
    // wins.
    await this.queue;
    if (hash !== location.hash) return;

    const isOpen = scenario?.name === this.scenario.name && scenario.text === this.scenario.text;
    if (scenario && !isOpen) await this.open(scenario);
    if (!scenario) reportBadLink(hash);
    this.presentation.follow(location.hash);
  }
}
