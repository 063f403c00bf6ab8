// Sliders and switches for the settings of the scenario.

/** Further settings are shown on request, unless the scenario names those to show. */
const FIRST_CONTROLS = 6;

/** The value that a control has at present. */
function presentChoice(control) {
  return control.choices[control.at];
}

/**
 * Adds the choices of earlier texts to a control. Otherwise a value that is not among the usual ones would disappear
 * with the first move of its slider.
 */
function withEarlierChoices(control, earlier) {
  const known = new Map(control.choices.map((choice) => [choice.size, choice]));
  for (const choice of earlier) if (!known.has(choice.size)) known.set(choice.size, choice);
  const choices = [...known.values()].sort((a, b) => a.size - b.size);
  return { ...control, choices, at: choices.indexOf(presentChoice(control)) };
}

/**
 * The controls of a scenario. `onMove(control, at, isFinal)` receives the new position, also while a slider moves;
 * `onSweep(control)` runs all its values.
 */
class Controls {
  constructor(host, { onMove, onSweep }) {
    Object.assign(this, { host, onMove, onSweep, shown: "", rows: new Map() });
  }

  /**
   * Shows the controls. Rows stay if only values have changed, so that a slider keeps the focus. `moving` is the
   * path of a control that is ahead of the scenario.
   */
  show(controls, moving = null) {
    const paths = JSON.stringify(controls.map((control) => control.path));
    if (paths !== this.shown) {
      this.shown = paths;
      this.rows = new Map(controls.map((control) => [control.path, this.row(control, controls)]));
      const rows = [...this.rows.values()].map((row) => row.element);
      const more = rows.splice(
        controls.filter((control) => control.is_named).length || FIRST_CONTROLS,
      );
      const others =
        more.length > 0 &&
        h("details", {}, h("summary", {}, counted(more.length, "more setting")), ...more);
      this.host.replaceChildren(...rows, ...(others ? [others] : []));
    }
    controls.forEach((control) =>
      this.rows.get(control.path).update(control, control.path === moving),
    );
  }

  row(control, controls) {
    const isAmbiguous = controls.some(
      (other) => other !== control && other.label === control.label,
    );
    const isSwitch = control.label === "Fault";
    const name = isSwitch || isAmbiguous ? [`${control.label} `, bdi(control.of)] : [control.label];
    return isSwitch ? this.switch(control, name) : this.slider(control, name);
  }

  switch(control, name) {
    let present = control;
    const change = (event) => this.onMove(present, Number(event.target.checked), true);
    const input = h("input", {
      type: "checkbox",
      role: "switch",
      "data-path": control.path,
      onchange: change,
    });
    const update = (now) => {
      present = now;
      input.checked = now.at === 1;
    };
    return {
      element: h("label", { class: "control switch" }, input, h("span", {}, ...name)),
      update,
    };
  }

  slider(control, name) {
    let present = control;
    const id = `set-${control.path}`;
    const output = h("output", { for: id });
    const move = (isFinal) => (event) => {
      const at = Number(event.target.value);
      describe(present.choices[at]);
      this.onMove(present, at, isFinal);
    };
    const events = { oninput: move(false), onchange: move(true) };
    const input = h("input", {
      type: "range",
      id,
      min: 0,
      step: 1,
      "data-path": control.path,
      ...events,
    });
    const describe = (choice) => {
      output.textContent = choice.label;
      input.setAttribute("aria-valuetext", choice.label);
    };
    const sweep = h(
      "button",
      {
        type: "button",
        class: "sweep",
        title: "Run every value and draw the curve",
        onclick: () => this.onSweep(present),
      },
      "Curve",
    );
    const update = (now, isMoving) => {
      present = now;
      input.max = now.choices.length - 1;
      if (isMoving) return;
      input.value = now.at;
      describe(presentChoice(now));
    };
    const heading = h("div", { class: "heading" }, h("label", { for: id }, ...name), output);
    return {
      element: h("div", { class: "control" }, heading, h("div", { class: "line" }, input, sweep)),
      update,
    };
  }
}

/** The list of scenarios. */
function fillScenarios(select, { lessons, examples, systems }, onChoose) {
  const solved = solvedLessons();
  const mark = (name) => (solved.has(name) ? " ✓" : "");
  const option = ({ name, title }) =>
    h("option", { value: name }, `${cut(title || name, 90)}${mark(name)}`);
  select.replaceChildren(
    h("option", { value: "", disabled: true }, "Your scenario"),
    h(
      "optgroup",
      { label: "Lessons" },
      ...lessons.map((it, at) => option({ ...it, title: `${at + 1}. ${it.title}` })),
    ),
    h("optgroup", { label: "Examples" }, ...examples.map(option)),
    h("optgroup", { label: "Systems" }, ...systems.map(option)),
  );
  select.addEventListener("change", () => onChoose(select.value));
}
