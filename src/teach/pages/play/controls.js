// Renders form controls for lessons and the scenario builder (src/teach/playground/builder/).
//
// Every control has a `label` and a `kind`. The "radio", "checkbox", "select", and "slider" kinds
// have `choices`, "text" has a `value`, and "solve" is a button. When set, `disabled` is a message
// that explains why the control is unavailable.

import { h } from "../common/dom.js";

/** Renders a control. `onChoose` receives the selected choice's label or the entered text. */
export function controlElement(control, onChoose) {
  const { label, kind, disabled } = control;
  if (kind === "slider") return choiceSlider(control, onChoose);

  const attributes = {
    class: `control ${kind}`,
    "data-label": label,
    onchange: (event) => onChoose(event.target.value),
  };

  if (kind === "text") return h("label", attributes, h("span", {}, label), textBox(control));
  if (kind === "solve")
    return h("div", attributes, h("button", { type: "button", onclick: onChoose }, label));
  if (disabled)
    return h("fieldset", attributes, h("legend", {}, label), h("p", { class: "fine" }, disabled));
  if (kind === "select") return h("label", attributes, h("span", {}, label), choiceMenu(control));

  const buttons = control.choices.map((choice) => choiceButton(control, choice));
  return h("fieldset", attributes, h("legend", {}, label), buttons);
}

/** Renders a slider with a stop for each choice. It reports each stop that a drag passes. */
function choiceSlider({ label, choices }, onChoose) {
  const input = h("input", {
    type: "range",
    "aria-label": label,
    max: choices.length - 1,
    value: choices.findIndex((choice) => choice.is_selected),
    oninput: () => onChoose(showChoice()),
  });
  const value = h("b", { "aria-hidden": "true" });

  function showChoice() {
    const choice = choices[input.valueAsNumber].label;
    value.textContent = choice;
    input.ariaValueText = choice;
    return choice;
  }

  showChoice();
  const ends = [choices[0], choices.at(-1)].map((end) => h("small", {}, end.label));
  const attributes = { class: "control slider", "data-label": label };
  return h("div", attributes, h("span", {}, label), value, input, ends);
}

function textBox({ value, placeholder, disabled }) {
  return h("input", { value, placeholder: disabled ?? placeholder, disabled: Boolean(disabled) });
}

function choiceButton(control, { label, hint, is_selected }) {
  const input = h("input", {
    type: control.kind,
    name: control.label,
    value: label,
    checked: is_selected,
  });
  return h("label", {}, input, h("span", {}, label, hint && h("small", {}, hint)));
}

function choiceMenu({ choices }) {
  const options = choices.map(({ label, is_selected }) =>
    h("option", { selected: is_selected }, label),
  );
  const hasSelection = choices.some((choice) => choice.is_selected);
  return h(
    "select",
    {},
    !hasSelection && h("option", { selected: true, disabled: true }, "Choose…"),
    options,
  );
}

/** Keeps the builder's controls in sync with the scenario. */
export class Controls {
  /** Each control's JSON as last rendered, keyed by label. Used to detect changes. */
  shown = new Map();

  /** `onChoose(control, choice)` and `onSolve(control)` receive labels, not objects. */
  constructor(host, { onChoose, onSolve }) {
    this.host = host;
    this.onChoose = onChoose;
    this.onSolve = onSolve;
  }

  /** Rerenders only the controls that changed, preserving partial input and open menus. */
  show(controls) {
    for (const element of this.host.querySelectorAll(".control")) {
      if (!controls.some(({ label }) => label === element.dataset.label)) element.remove();
    }

    for (const [index, control] of controls.entries()) {
      const oldElement = this.host.children[index] ?? null;
      const json = JSON.stringify(control);
      if (oldElement?.dataset.label !== control.label)
        this.host.insertBefore(this.create(control), oldElement);
      else if (this.shown.get(control.label) !== json)
        replaceWithFocus(oldElement, this.create(control));
      this.shown.set(control.label, json);
    }
  }

  create(control) {
    if (control.kind === "solve") return controlElement(control, () => this.onSolve(control.label));

    return controlElement(control, (choice) => {
      // The engine may reject this choice, so force a rerender on the next update.
      this.shown.delete(control.label);
      this.onChoose(control.label, choice);
    });
  }
}

function replaceWithFocus(oldElement, element) {
  const inputs = (parent) => [...parent.querySelectorAll("input, select")];
  const index = inputs(oldElement).indexOf(document.activeElement);
  oldElement.replaceWith(element);
  inputs(element)[index]?.focus({ preventScroll: true });
}
