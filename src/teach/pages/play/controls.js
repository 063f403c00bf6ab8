// Sliders and switches for the settings of the scenario. src/teach/playground/controls/ finds them.

import { bdi, h } from "../common/dom.js";
import { counted } from "../common/format.js";

/** Further controls are shown on request, unless the scenario names those to show. */
const FIRST_CONTROLS = 3;

/** The value that a control has at present. */
export function presentChoice(control) {
  return control.choices[control.at];
}

export function isSwitch(control) {
  return control.kind === "switch";
}

/** The label of a control, with its namespace, clients or fault if the label is not enough. */
export function nameOfControl(control, all) {
  const isAmbiguous = all.some((other) => other !== control && other.label === control.label);
  return isSwitch(control) || isAmbiguous ? `${control.label} "${control.owner}"` : control.label;
}

/**
 * Adds the choices of earlier texts to a control. Otherwise a value that is not among the usual
 * ones would disappear with the first move of its slider.
 */
function withEarlierChoices(control, earlier) {
  const bySize = new Map([...earlier, ...control.choices].map((choice) => [choice.size, choice]));
  const choices = [...bySize.values()].sort((a, b) => a.size - b.size);
  return { ...control, choices, at: choices.indexOf(presentChoice(control)) };
}

class Switch {
  constructor(control, name, onMove) {
    this.control = control;
    this.input = h("input", {
      type: "checkbox",
      role: "switch",
      "data-path": control.path,
      onchange: () => onMove(this.control, Number(this.input.checked), true),
    });
    this.element = h("label", { class: "control switch" }, this.input, bdi(name));
  }

  update(control) {
    this.control = control;
    this.input.checked = control.at === 1;
  }
}

class Slider {
  constructor(control, name, onMove) {
    this.control = control;
    const move = (isFinal) => {
      this.showValue();
      onMove(this.control, Number(this.input.value), isFinal);
    };

    const id = `set-${control.path}`;
    this.input = h("input", {
      type: "range",
      id,
      min: 0,
      step: 1,
      "data-path": control.path,
      oninput: () => move(false),
      onchange: () => move(true),
    });
    this.output = h("output", { for: id, "aria-hidden": "true" });

    const heading = h("div", { class: "heading" }, h("label", { for: id }, bdi(name)), this.output);
    this.element = h("div", { class: "control" }, heading, this.input);
  }

  /** A slider that `isAhead` of the scenario stays where the hand has it. */
  update(control, isAhead) {
    this.control = control;
    this.input.max = control.choices.length - 1;
    if (isAhead) return;

    this.input.value = control.at;
    this.showValue();
  }

  showValue() {
    const { label } = this.control.choices[Number(this.input.value)];
    this.output.textContent = label;
    this.input.setAttribute("aria-valuetext", label);
  }
}

export class Controls {
  /** By path, each `Slider` and `Switch`. */
  rows = new Map();

  /** `onMove(control, at, isFinal)` receives each new position, also while a slider moves. */
  constructor(host, { onMove }) {
    this.host = host;
    this.onMove = onMove;
  }

  clear() {
    this.rows.clear();
    this.host.replaceChildren();
  }

  /**
   * Shows the controls of a checked text, and returns them with the choices of earlier texts.
   * `movingPath` is that of a slider which is ahead of the text.
   */
  show(found, movingPath) {
    const controls = found.map((control) => {
      const earlier = this.rows.get(control.path)?.control.choices ?? [];
      return withEarlierChoices(control, earlier);
    });

    // If only values have changed, the rows stay, so that a slider keeps the focus.
    const hasSameRows =
      controls.length === this.rows.size && controls.every(({ path }) => this.rows.has(path));
    if (!hasSameRows) this.createRows(controls);

    for (const control of controls) {
      this.rows.get(control.path).update(control, control.path === movingPath);
    }
    return controls;
  }

  createRows(controls) {
    this.clear();
    for (const control of controls) {
      const Row = isSwitch(control) ? Switch : Slider;
      this.rows.set(control.path, new Row(control, nameOfControl(control, controls), this.onMove));
    }

    const elements = [...this.rows.values()].map((row) => row.element);
    const count = controls.filter((control) => control.is_named).length || FIRST_CONTROLS;
    const others = elements.slice(count);

    if (!controls.slice(0, count).every(isSwitch)) {
      const which = count === 1 ? "the" : "a";
      this.host.append(
        h("p", { id: "invitation" }, `Move ${which} slider, and the answer changes.`),
      );
    }
    this.host.append(...elements.slice(0, count));
    if (others.length > 0) {
      // On a phone, the answer would cover the opened sliders.
      const ontoggle = (event) => event.target.scrollIntoView({ block: "nearest" });
      const summary = h("summary", {}, counted(others.length, "more setting"));
      this.host.append(h("details", { ontoggle }, summary, ...others));
    }
  }
}
