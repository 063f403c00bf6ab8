// The panel "All values": the answer and the charts of `edgelag run --vary` for one slider.

import { h } from "../common/dom.js";
import { counted, seconds } from "../common/format.js";
import { showExcerpt } from "./answer.js";
import { isSwitch, nameOfControl } from "./controls.js";
import { LONG_SECONDS, expectedSeconds } from "./runs.js";

export class Comparison {
  /** The path of the slider that was moved or chosen last. */
  path = null;
  /** The run whose other settings the comparison has. */
  run = null;
  /** Identifies the comparison that is shown or running. */
  key = null;

  /** `engine` simulates, and `checker` answers what is quick. */
  constructor(host, engine, checker) {
    this.engine = engine;
    this.checker = checker;
    this.list = h("select", { onchange: () => this.choose(this.list.value) });
    this.choice = h("label", { class: "varied" }, "Compare all values of ", this.list);
    this.content = h("div", { class: "report" });
    host.append(this.choice, this.content);
  }

  clear() {
    this.engine.stop();
    this.path = null;
    this.run = null;
    this.key = null;
    this.choice.hidden = true;
    this.content.replaceChildren();
  }

  prefer(control) {
    if (!isSwitch(control)) this.path = control.path;
  }

  choose(path) {
    this.path = path;
    this.show(this.run);
  }

  show(run) {
    this.run = run;
    const { controls } = run.scenario.checked;
    const sliders = controls.filter((control) => !isSwitch(control));
    const varied = sliders.find(({ path }) => path === this.path) ?? sliders[0];

    this.choice.hidden = !varied;
    if (!varied) {
      this.content.replaceChildren(h("p", { class: "fine" }, "This scenario has no slider."));
      return;
    }

    const option = (slider) =>
      h(
        "option",
        { value: slider.path, selected: slider === varied },
        nameOfControl(slider, controls),
      );
    this.list.replaceChildren(...sliders.map(option));
    this.compare(run.scenario, varied);
  }

  async compare({ name, text, checked }, { path, choices }) {
    const values = choices.map((choice) => choice.value);

    // The comparison does not depend on where its own slider stands.
    const atFirst = await this.checker.ask({ request: "set", text, path, value: values[0] });
    const key = JSON.stringify([atFirst.text ?? text, path, values]);
    if (key === this.key || this.run?.scenario.text !== text) return;
    this.key = key;

    const time = Math.ceil(expectedSeconds(checked) * values.length);
    const wait =
      time < LONG_SECONDS ? "" : ` That takes about ${seconds(Number(time.toPrecision(1)))}.`;
    this.content.replaceChildren(
      h("p", { class: "fine" }, `Simulating ${counted(values.length, "value")}…${wait}`),
    );

    this.engine.stop();
    const results = await this.engine.ask({ request: "run", name, text, vary: { path, values } });
    if (!results) return;

    if (results.failure) {
      this.key = null;
      this.content.replaceChildren(h("p", { class: "notice" }, results.failure));
      return;
    }
    showExcerpt(this.content, results.report.verdict + results.report.evidence);
  }
}
