// The present scenario. Each change of it is checked and run, and all parts of the page follow.

import { byId } from "../common/dom.js";
import { createEngine } from "../engine/engine.js";
import { addressOf, scenarioAt } from "./address.js";
import { AnswerView } from "./answer.js";
import { Comparison } from "./comparison.js";
import { Controls } from "./controls.js";
import { Editor, errorList } from "./editor.js";
import { Lessons } from "./lessons.js";
import { Chooser } from "./library.js";
import { Panels } from "./panels.js";
import { showPlayback } from "./playback.js";
import { Presentation } from "./presentation.js";
import { LONG_SECONDS, Runs } from "./runs.js";

/** The text is checked after a pause of this many milliseconds in the typing. */
const TYPING_PAUSE = 200;

export class Playground {
  /** The `name` and `text` of the present scenario, which may be invalid. */
  scenario = null;
  /** The position of a control that the scenario does not have yet. */
  pendingMove = null;
  isMoving = false;
  typingTimer = null;

  constructor(parts, library) {
    this.library = library;
    // Checks are quick, and must not wait for a simulation.
    this.checker = createEngine(parts);
    const explainer = createEngine(parts);
    const ask = (request) => explainer.ask(request);

    this.runs = new Runs(createEngine(parts), {
      onRun: (run) => this.receive(run),
      onFailure: (message) => this.showErrors([{ message }]),
    });
    this.chooser = new Chooser(library, { onChoose: (name) => this.choose(name) });
    this.editor = new Editor(byId("code"), { onEdit: (text) => this.type(text) });
    this.controls = new Controls(byId("controls"), {
      onMove: (control, at, isFinal) => this.move({ control, at, isFinal }),
    });

    this.answer = new AnswerView();
    this.comparison = new Comparison(byId("values"), createEngine(parts), this.checker);
    this.panels = new Panels(byId("panels"), {
      values: (run) => this.comparison.show(run),
      world: (run) => showPlayback(byId("world"), run, ask),
    });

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

  async open(scenario) {
    const { name } = scenario;
    if (this.scenario?.name !== name) {
      clearTimeout(this.typingTimer);
      this.pendingMove = null;
      this.runs.stop();
      this.answer.clear();
      this.controls.clear();
      this.comparison.clear();
      this.panels.clear("charts");
      this.chooser.mark(name);
      byId("title").textContent = name;
      byId("question").textContent = "";
    }

    const isLesson = this.lessons.open(scenario);
    byId("app").hidden = isLesson;
    byId("present").hidden = !isLesson;
    if (isLesson) this.scenario = { name, text: scenario.text };
    else await this.change(scenario);
  }

  type(text) {
    clearTimeout(this.typingTimer);
    this.typingTimer = setTimeout(async () => {
      await this.change({ name: this.scenario.name, text });
      this.saveAddress();
    }, TYPING_PAUSE);
  }

  /** Moves a control. While a slider moves, only its latest position counts. */
  async move(move) {
    this.pendingMove = move;
    this.comparison.prefer(move.control);
    if (move.at !== move.control.at) this.answer.showRunning();
    if (this.isMoving) return;

    this.isMoving = true;
    while (this.pendingMove) await this.applyMove(this.pendingMove);
    this.isMoving = false;
  }

  async applyMove(move) {
    const { control, at, isFinal } = move;
    const { name, text } = this.scenario;
    const { value } = control.choices[at];
    const changed = await this.checker.ask({ request: "set", text, path: control.path, value });
    if (this.pendingMove === move) this.pendingMove = null;
    if (this.scenario.name !== name) return;

    if (changed.failure) {
      this.showErrors([{ message: changed.failure }]);
      return;
    }

    await this.change({ name, text: changed.text });
    if (isFinal) this.saveAddress({ isNewEntry: true });
  }

  /** Checks a new text, and runs it if it is valid. */
  async change({ name, text }) {
    this.scenario = { name, text };
    if (this.editor.text !== text) this.editor.text = text;
    this.answer.showRunning();
    this.panels.outdate();

    const checked = await this.checker.ask({ request: "check", name, text });
    if (this.scenario.text !== text) return;
    if (checked.failure || checked.errors) {
      this.showErrors(checked.errors ?? [{ message: checked.failure }]);
      return;
    }

    this.showErrors([]);
    byId("title").textContent = checked.title || name;
    byId("question").textContent = checked.question;
    checked.controls = this.controls.show(checked.controls, this.pendingMove?.control.path);
    this.start({ name, text, checked });
  }

  /** Starts a run; a long one only on request. */
  start(scenario) {
    const wait = this.runs.secondsToFirstAnswer(scenario);
    const run = () => {
      this.answer.showRunning();
      this.runs.start(scenario);
    };

    if (wait < LONG_SECONDS) {
      run();
    } else {
      this.runs.stop();
      this.answer.offerRun(wait, run);
    }
  }

  /** Shows the results of a round. While a slider moves, they may be those of an earlier text. */
  receive(run) {
    const isPresent = run.scenario.text === this.scenario.text && !this.pendingMove;
    this.answer.show(run, isPresent);
    if (!isPresent || !run.isFinal) return;

    this.panels.show(run);
  }

  /** Shows errors in place of the answer, and marks them in the text. An empty list clears them. */
  showErrors(errors) {
    const goTo = (place) => {
      this.panels.choose("text");
      this.editor.select(place);
    };
    this.editor.draw(errors);
    byId("errors").replaceChildren(...errorList(errors, this.editor.text, goTo));

    if (errors.length > 0) {
      this.runs.stop();
      this.answer.showFailed();
    }
  }

  /** Writes the scenario into the address. A new entry of the history lets Back return. */
  async saveAddress({ isNewEntry = false } = {}) {
    const address = (await addressOf(this.scenario, this.library)) + this.presentation.address;
    if (address === location.hash) return;

    // Unlike a change of `location.hash`, these do not reopen the scenario.
    if (isNewEntry) history.pushState(null, "", address);
    else history.replaceState(null, "", address);
  }

  /** Follows the address after Back, Forward or a pasted link. */
  async followAddress() {
    const scenario = await scenarioAt(location.hash, this.library);
    const isOpen = scenario?.name === this.scenario.name && scenario.text === this.scenario.text;
    if (scenario && !isOpen) await this.open(scenario);
    this.presentation.follow(location.hash);
  }
}
