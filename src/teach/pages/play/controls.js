// The controls of the builder and of the lessons.
//
// A control has a `label` and a `kind`: "radio", "checkbox" or "select" with `choices`, "text" with
// a `value`, or "solve" for a button. If it is `disabled`, that is the reason.
// src/teach/playground/builder/ makes them.

import { h } from "../common/dom.js";

/** The element of a control. It calls `onChoose` with the label of a choice, or with typed text. */
export function controlElement(control, onChoose) {
  const { label, kind, disabled } = control;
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

/** The builder's controls, which follow the scenario. */
export class Controls {
  /** By label, the JSON of the control that each element shows. */
  shown = new Map();

  /** Calls `onChoose(control, choice)` with the labels of both, or `onSolve(control)`. */
  constructor(host, { onChoose, onSolve }) {
    this.host = host;
    this.onChoose = onChoose;
    this.onSolve = onSolve;
  }

  /** Replaces only the elements that differ, so that a half-typed number or an open menu stays. */
  show(controls) {
    for (const element of this.host.querySelectorAll(".control")) {
      if (!controls.some(({ label }) => label === element.dataset.label)) element.remove();
    }

    for (const [position, control] of controls.entries()) {
      const old = this.host.children[position] ?? null;
      const json = JSON.stringify(control);
      if (old?.dataset.label !== control.label) this.host.insertBefore(this.create(control), old);
      else if (this.shown.get(control.label) !== json) replaceWithFocus(old, this.create(control));
      this.shown.set(control.label, json);
    }
  }

  create(control) {
    if (control.kind === "solve") return controlElement(control, () => this.onSolve(control.label));

    return controlElement(control, (choice) => {
      // The element is now ahead of the scenario, which may reject the choice.
      this.shown.delete(control.label);
      this.onChoose(control.label, choice);
    });
  }
}

function replaceWithFocus(old, element) {
  const inputs = (parent) => [...parent.querySelectorAll("input, select")];
  const position = inputs(old).indexOf(document.activeElement);
  old.replaceWith(element);
  inputs(element)[position]?.focus({ preventScroll: true });
}
