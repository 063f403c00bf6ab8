// Lessons: a story, a prediction, the result beside it, and a change that meets the goals.

const SOLVED = "edgelag lessons";

/** The names of the solved lessons. Browsers may refuse to store them. */
function solvedLessons() {
  try {
    return new Set(JSON.parse(localStorage.getItem(SOLVED) ?? "[]"));
  } catch {
    return new Set();
  }
}

function markSolved(name) {
  try {
    localStorage.setItem(SOLVED, JSON.stringify([...solvedLessons().add(name)]));
  } catch {
    // The lesson works without it.
  }
}

/** Paragraphs, with `code` between backticks. */
function paragraphs(text, attributes = {}) {
  const parts = (line) =>
    line.split("`").map((part, at) => (at % 2 === 1 ? h("code", {}, part) : part));
  return text
    .trim()
    .split(/\n\s*\n/)
    .map((paragraph) => h("p", attributes, ...parts(paragraph.replace(/\s+/g, " "))));
}

/** Whether an answer is a common one: they differ by less than a tenth. */
function isNear(known, answer) {
  return Math.abs(answer - known) <= known / 10;
}

class Lessons {
  /**
   * The summary appears in `end`, below the controls. `onReveal` is called when the results may be seen, and
   * `onNext(name)` to open another lesson. `ask(request)` asks the engine.
   */
  constructor(host, end, entries, { onReveal, onNext, ask }) {
    Object.assign(this, {
      host,
      end,
      entries,
      onReveal,
      onNext,
      ask,
      entry: null,
      run: null,
      prediction: null,
      isRevealed: false,
      isSolved: false,
      isPresented: false,
    });
  }

  get isPredicting() {
    return this.entry !== null && !this.isRevealed;
  }

  /** Opens the lesson of a scenario; closes the lesson if the scenario has none. */
  open(name) {
    if (this.entry?.name === name) return;
    const entry = this.entries.find((other) => other.name === name) ?? null;
    Object.assign(this, { entry, run: null, first: null, own: null, prediction: null });
    Object.assign(this, { isRevealed: false, isSolved: false, isAsked: false });
    this.draw();
  }

  /** Shows the results, after the prediction or without one. */
  reveal() {
    if (!this.isPredicting) return;
    this.isRevealed = true;
    this.onReveal();
    this.simulatePrediction();
    if (this.run) this.show(this.run);
    else this.draw();
  }

  /** Whether a text names the setting that solves the open task. */
  isSolutionIn(text) {
    const isNamed = (setting) => text.includes(`\`${setting.split("=")[0].split(".").at(-1)}\``);
    return this.entry !== null && !this.isSolved && this.entry.lesson.solution.some(isNamed);
  }

  /** Runs a text of the open lesson, and keeps the result as `first` or `own`. */
  async simulate(as, entry, text) {
    const run = await this.ask({ request: "run", name: entry.name, text, files: [SUMMARY] });
    if (this.entry !== entry) return;
    this[as] ??= run;
    if (!this.isPredicting) this.draw();
  }

  /** If the question asks for a setting, the answer is simulated. */
  async simulatePrediction() {
    const { entry, prediction } = this;
    const { predicted_setting: path, prediction: asked } = entry.lesson;
    if (!path || prediction === null) return;
    const value = `"${prediction}${asked.number.unit}"`;
    const { text } = await this.ask({ request: "set", text: entry.text, path, value });
    await this.simulate("own", entry, text);
  }

  /** In a presentation, the summary is shown even if nobody has solved the task. */
  setPresented(isPresented) {
    if (this.isPresented === isPresented) return;
    this.isPresented = isPresented;
    this.draw();
  }

  /** Receives each finished run. */
  show(run) {
    if (!this.entry) return;
    this.run = run;
    const { goals } = run;
    this.passes = goals.length > 0 && goals.every(({ status }) => status === "meets");
    if (this.isRevealed && this.passes) {
      this.isSolved = true;
      markSolved(this.entry.name);
    }
    // The result of the story's own settings stays beside the prediction, even if a link or a slider was faster.
    if (run.scenario.text === this.entry.text) this.first ??= run;
    if (!this.first && !this.isAsked) this.simulate("first", this.entry, this.entry.text);
    this.isAsked = true;
    // A new form would lose what the learner is typing.
    if (!this.isPredicting) this.draw();
  }

  draw() {
    const { entry } = this;
    this.host.hidden = !entry;
    byId("present").hidden = !entry;
    const hasSummary = this.isSolved || (this.isRevealed && this.isPresented);
    this.end.replaceChildren(...(hasSummary ? this.summary(entry.lesson) : []));
    document.documentElement.classList.toggle("predicting", this.isPredicting);
    if (!entry) return;
    const { lesson } = entry;
    this.host.replaceChildren(
      part("story", paragraphs(lesson.story)),
      part(
        "question",
        paragraphs(lesson.question, { class: "question" }),
        this.isPredicting && this.form(lesson.prediction),
      ),
      ...(this.isPredicting ? [] : this.results(lesson)),
    );
  }

  form({ number, choice }) {
    const submit = (event) => {
      event.preventDefault();
      const given = new FormData(event.target).get("prediction");
      if (given === null || given === "") return;
      this.prediction = Number(given);
      this.reveal();
    };
    const option = (text, at) =>
      h(
        "label",
        {},
        h("input", { type: "radio", name: "prediction", value: at + 1, required: true }),
        h("span", {}, text),
      );
    const input = {
      type: "number",
      name: "prediction",
      step: "any",
      min: 0,
      required: true,
      "aria-label": "Prediction",
    };
    const fields = number
      ? [h("label", {}, h("input", input), ` ${number.unit}`)]
      : choice.options.map(option);
    return h(
      "form",
      { id: "prediction", onsubmit: submit },
      ...fields,
      h("button", { type: "submit" }, "Predict"),
    );
  }

  results(lesson) {
    return [
      part(
        "result",
        this.verdict(lesson),
        this.misunderstanding(lesson),
        this.first?.files
          ? [this.comparison(lesson), ...this.figures(lesson)]
          : "The simulation is running.",
      ),
      this.first && part("finding", paragraphs(lesson.finding), this.formula(lesson)),
      part(
        "task",
        h("h2", {}, "Your turn"),
        paragraphs(lesson.change),
        h("p", { class: "fine" }, "Use the sliders below."),
        h("details", {}, h("summary", {}, "Hint"), paragraphs(lesson.hint)),
      ),
    ].filter(Boolean);
  }

  get isRight() {
    const { number, choice } = this.entry.lesson.prediction;
    if (choice) return this.prediction === choice.right;
    return this.prediction >= number.accept[0] && this.prediction <= number.accept[1];
  }

  verdict({ prediction: { number, choice } }) {
    if (this.prediction === null) return null;
    const said = number
      ? `${this.prediction} ${number.unit}`.trim()
      : choice.options[this.prediction - 1];
    return h(
      "p",
      { class: choice ? "said choice" : "said" },
      "You predicted: ",
      h("b", {}, said),
      this.isRight ? " ✓" : " ✗",
    );
  }

  /** The prediction and the answer as two bars. */
  comparison({ prediction: { number }, figure, predicted_setting: isSetting }) {
    if (!number || this.prediction === null) return null;
    const simulated =
      num(rowOf(this.first.files[SUMMARY], figure[0]).value) *
      ({ "%": 100, ms: 1000 }[number.unit] ?? 1);
    const answer = isSetting ? ["Answer", number.right] : ["Simulation", simulated];
    const most = Math.max(this.prediction, answer[1]) || 1;
    const row = ([name, value]) => {
      const bar = h("i");
      bar.style.width = `${Math.max((100 * value) / most, 0.5)}%`;
      return [h("span", {}, name), bar, h("b", {}, `${short(value)} ${number.unit}`)];
    };
    return h("div", { class: "bars" }, [["You", this.prediction], answer].flatMap(row));
  }

  misunderstanding({ wrong }) {
    if (this.prediction === null || this.isRight) return null;
    const mistake = wrong.find(({ answer }) => isNear(parseFloat(answer), this.prediction));
    return mistake && paragraphs(mistake.because, { class: "fine" });
  }

  /** The estimates that answer the question, each beside the value of its formula if one is known. */
  figures({ figure, prediction, predicted_setting: isSetting }) {
    const item = (run) => (wanted) => {
      const { files } = run;
      const [value, interval] = estimateOf(rowOf(files[SUMMARY], wanted));
      const known = findRow(run.formulas, wanted);
      return h(
        "li",
        {},
        `${wanted.label}: `,
        h("b", {}, value),
        interval && h("span", { class: "fine" }, ` (${interval})`),
        known &&
          h(
            "span",
            { class: "theory" },
            `Formula: ${writerOf(known.unit, known.stat)(known.value)}`,
          ),
      );
    };
    const heading = (text) => h("p", { class: "setting" }, text);
    const { own } = this;
    const missing = own ? "the scenario does not allow it." : "the simulation is running.";
    const yours = `With your answer, ${this.prediction} ${prediction.number?.unit}: ${own?.files ? "" : missing}`;
    const isChanged = isSetting || this.run?.scenario.text !== this.entry.text;
    return [
      isSetting && this.prediction !== null && heading(yours),
      own?.files && h("ul", { class: "found own" }, figure.map(item(own))),
      isChanged && heading("With the settings of the story:"),
      h("ul", { class: "found" }, figure.map(item(this.first))),
    ];
  }

  /** The formula follows the explanation in words, and opens on request. */
  formula({ figure }) {
    const known = figure.map((wanted) => findRow(this.first.formulas ?? [], wanted)).find(Boolean);
    const text =
      known && h("p", { class: "fine formula" }, `${known.expression}; ${known.symbols}.`);
    return known && h("details", {}, h("summary", {}, "The formula"), text);
  }

  summary(lesson) {
    const next = this.entries[this.entries.indexOf(this.entry) + 1];
    return [
      h("h2", {}, this.isSolved && this.passes ? "Task solved ✓" : "Summary"),
      ...paragraphs(lesson.summary),
      h("p", {}, "Guarantee at stake: ", h("b", {}, lesson.guarantee)),
      next &&
        h(
          "button",
          { type: "button", id: "next", onclick: () => this.onNext(next.name) },
          `Next: ${next.title}`,
        ),
    ].filter(Boolean);
  }
}

/** A part of the lesson. A presentation shows one at a time. */
function part(name, ...children) {
  return h("section", { "data-part": name }, ...children.flat(2));
}

/** The row of a table for the estimate that a lesson asks for; undefined if there is none. */
function rowOf(table, wanted) {
  const [header, ...rows] = parseCsv(table);
  const named = rows.map((cells) =>
    Object.fromEntries(header.map((name, at) => [name, cells[at]])),
  );
  return findRow(named, wanted);
}

/** The same among rows with named cells. */
function findRow(rows, { metric, op, stat, location = EVERYWHERE, namespace }) {
  const isOurs = (row) => (namespace ? row.namespace === namespace : row.namespace !== EVERYWHERE);
  const key = [metric, op, stat, location].join("\n");
  return rows.find(
    (row) => isOurs(row) && [row.metric, row.op, row.stat, row.location].join("\n") === key,
  );
}

/** The value, and its interval if it has one. */
function estimateOf(row) {
  if (!row) return ["no data"];
  const [value, lo, hi] = [row.value, row.ci_lo, row.ci_hi].map(num);
  const write = writerOf(row.unit, row.stat);
  if (value === null) return ["beyond the horizon"];
  return [
    write(value),
    lo !== null && hi !== null && intervalText({ value, ci_lo: lo, ci_hi: hi }, write),
  ];
}
