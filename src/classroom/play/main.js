// The playground: the scenario, its checks and runs, and everything that shows them.

const byId = (id) => document.getElementById(id);

class Playground {
  constructor(parts, library) {
    const entries = [...library.lessons, ...library.examples, ...library.systems];
    this.library = new Map(entries.map((entry) => [entry.name, entry]));
    this.checker = createEngine(parts);
    this.sweeper = createEngine(parts);
    this.runs = new Runs(parts, {
      onRun: (scenario, run) => this.add(scenario, run, true),
      onFailure: (message) => this.fail([{ message, help: [], place: null }]),
    });
    this.editor = new Editor(byId("code"), { onEdit: (text) => this.type(text) });
    this.controls = new Controls(byId("controls"), {
      onMove: (control, at, isFinal) => this.move(control, at, isFinal),
      onSweep: (control) => this.sweep(control),
    });
    this.curves = new Curves(byId("curves"), {
      ask: (request) => this.checker.ask(request),
      onChoose: (run) => this.returnTo(run),
    });
    this.panels = new Panels(byId("panels"), (request) => this.sweeper.ask(request));
    this.lessons = new Lessons(byId("lesson"), byId("solved"), library.lessons, {
      onReveal: () => {
        this.show();
        this.presentation.revealed();
      },
      onNext: (name) => this.choose(name),
      ask: (request) => this.sweeper.ask(request),
    });
    const { lessons, panels } = this;
    this.presentation = new Presentation({ lessons, panels, onStep: () => this.save(false) });
    this.reset();
  }

  /** Forgets the settings tried so far. */
  reset() {
    // `edition` counts the edits by hand: only runs of the same edition belong to one curve.
    Object.assign(this, {
      tried: [],
      shown: new Set(),
      choices: new Map(),
      moved: null,
      edition: 0,
      group: 0,
    });
    Object.assign(this, {
      present: null,
      before: null,
      pendingMove: null,
      isMoving: false,
      lastMove: null,
    });
    for (const id of ["figures", "goals"]) byId(id).replaceChildren();
    this.curves.show([], null);
  }

  /** Opens a scenario of the page. */
  async choose(name) {
    await this.open(this.library.get(name));
    this.save(true);
    if (this.presentation.isOn) this.presentation.go(0);
  }

  async open(scenario) {
    const isSame = this.scenario?.name === scenario.name;
    if (!isSame) {
      this.runs.stop();
      this.reset();
    }
    this.lessons.open(scenario.name);
    byId("scenario").value = this.library.has(scenario.name) ? scenario.name : "";
    await this.change(scenario, null);
  }

  type(text) {
    this.edition += 1;
    clearTimeout(this.typing);
    this.typing = setTimeout(async () => {
      await this.change({ name: this.scenario.name, text }, "Text edited");
      this.save(false);
    }, 200);
  }

  /** Checks a new text, and runs it if it is valid. `what` describes the change. */
  async change({ name, text }, what) {
    this.scenario = { name, text };
    if (this.editor.text !== text) this.editor.text = text;
    this.show();
    const checked = await this.checker.ask({ request: "check", name, text });
    if (this.scenario.text !== text) return;
    if (checked.failure) {
      this.fail([{ message: checked.failure, help: [], place: null }]);
      return;
    }
    if (checked.errors) {
      this.fail(checked.errors);
      return;
    }
    this.fail([]);
    for (const [at, control] of checked.controls.entries()) {
      checked.controls[at] = withEarlierChoices(control, this.choices.get(control.path) ?? []);
      this.choices.set(control.path, checked.controls[at].choices);
    }
    this.controls.show(checked.controls, this.pendingMove?.control.path);
    byId("title").textContent = checked.title || name;
    byId("question").textContent = checked.question;
    const warnings = checked.warnings.filter((warning) => !this.lessons.isSolutionIn(warning));
    byId("warnings").replaceChildren(...warnings.map((warning) => h("li", {}, warning)));
    this.panels.outdate();
    const known = this.tried.find((run) => run.scenario.text === text && run.isFinal);
    if (known) this.edition = known.scenario.edition;
    const scenario = { name, text, checked, what, edition: this.edition };
    if (known) {
      this.runs.stop();
      this.add(scenario, known, true);
    } else {
      this.start(scenario);
    }
  }

  /** Starts a run; a long one only on request. */
  start(scenario) {
    const time = Runs.firstSeconds(scenario.checked);
    if (time < LONG_SECONDS) {
      this.report("Running");
      this.runs.start(scenario);
      return;
    }
    this.runs.stop();
    const run = () => {
      this.report("Running");
      this.runs.start(scenario);
    };
    const button = h("button", { type: "button", id: "run", onclick: run }, "Run");
    byId("state").replaceChildren(`The first figures take about ${seconds(time)}. `, button);
  }

  /** Shows errors below the editor and at their places. Without errors, shows none. */
  fail(errors) {
    this.editor.draw(errors);
    byId("errors").replaceChildren(...errorList(errors, this.editor));
    document.documentElement.classList.toggle("invalid", errors.length > 0);
    if (errors.length === 0) return;
    this.runs.stop();
    this.report(
      errors.length === 1
        ? "The scenario has an error"
        : `The scenario has ${errors.length} errors`,
    );
  }

  report(text) {
    byId("state").textContent = text;
  }

  /** Adds the results of a round. */
  add(scenario, run, isPresent) {
    const earlier = this.tried.find((other) => other.scenario.text === scenario.text);
    // The estimates of the first round stay, for curves on which other settings have no more than that.
    const entry = { quick: earlier?.quick ?? run.estimates, ...run, scenario };
    // A curve must not replace the results of all trials.
    if (!isPresent && earlier) return;
    this.tried = [...this.tried.filter((other) => other.scenario.text !== scenario.text), entry];
    if (isPresent) {
      if (this.present?.isFinal && this.present.scenario.text !== scenario.text)
        this.before = this.present;
      if (this.before?.scenario.text === scenario.text) this.before = null;
      this.present = entry;
    }
    this.show();
    if (isPresent && run.isFinal) {
      this.panels.show(entry);
      this.lessons.show(entry);
    }
  }

  /** The setting of the shown figures, in words, if the controls or the text already have another one. */
  get earlierSetting() {
    const { text, checked, edition } = this.present.scenario;
    const control = checked.controls.find(({ path }) => path === this.lastMove?.control.path);
    const choice = control && presentChoice(control);
    const isMoved = choice && choice.size !== this.lastMove.control.choices[this.lastMove.at].size;
    if (text === this.scenario.text && !(this.isMoving && isMoved)) return null;
    return isMoved && edition === this.edition
      ? `${control.label} ${choice.label}`
      : "the earlier setting";
  }

  /** Draws the figures of the latest run. */
  show() {
    const { present, before } = this;
    if (!present) return;
    const groups = groupsOf(present.estimates);
    const group = groups[Math.min(this.group, groups.length - 1)];
    this.showGroups(groups);
    if (!group) {
      this.report("Nothing was measured: no operation started between warm-up and horizon");
      return;
    }
    const now = keyFigures(present.estimates, group);
    const last = before && keyFigures(present.isFinal ? before.estimates : before.quick, group);
    const { earlierSetting } = this;
    showFigures(byId("figures"), {
      now,
      before: last,
      shown: this.shown,
      isFinal: present.isFinal,
      earlierSetting,
    });
    this.showCurves(group);
    showGoals(byId("goals"), present.goals, this.lessons.entry !== null);
    document.documentElement.classList.toggle("moved", earlierSetting !== null);
    if (earlierSetting) {
      if (this.isMoving) this.report("Running");
      return;
    }
    const { what, checked } = present.scenario;
    const trials = present.isFinal
      ? counted(present.trials, "trial")
      : `${present.trials} of ${checked.trials} trials`;
    this.report(`${trials}, with 95 % intervals`);
    if (present.isFinal)
      byId("effect").textContent = last && what ? changeInWords(what, now, last) : "";
  }

  /** Shows the figures over the settings of the control that was moved last. */
  showCurves(group) {
    const control = this.present.scenario.checked.controls.find(({ path }) => path === this.moved);
    const figures = control ? FIGURES.filter(({ name }) => this.shown.has(name)) : [];
    const curves = figures.map((figure) => ({
      figure,
      dots: this.dots(control, group, figure.name),
    }));
    this.curves.show(curves, control);
  }

  async returnTo(run) {
    await this.change(run.scenario, "Back to an earlier setting");
    this.save(true);
  }

  /**
   * The tried settings that differ from the present one at most in one control, in its order. All have the same trials,
   * so that chance does not look like an effect.
   */
  dots(control, group, name) {
    const others = ({ checked }) =>
      JSON.stringify(
        checked.controls
          .filter(({ path }) => path !== control.path)
          .map((it) => presentChoice(it).value),
      );
    const same = others(this.present.scenario);
    const runs = this.tried.filter(
      ({ scenario }) => scenario.edition === this.edition && others(scenario) === same,
    );
    const isQuick = runs.some((run) => run.trials < run.scenario.checked.trials);
    const dots = runs.flatMap((run) => {
      const own = run.scenario.checked.controls.find(({ path }) => path === control.path);
      const row = keyFigures(isQuick ? run.quick : run.estimates, group).get(name);
      if (!own || !row) return [];
      const { size, label } = presentChoice(own);
      return [
        {
          at: control.choices.findIndex((choice) => choice.size === size),
          row,
          run,
          label,
          isQuick,
          isPresent: run === this.present,
        },
      ];
    });
    return dots.sort((a, b) => a.at - b.at);
  }

  showGroups(groups) {
    const select = byId("group");
    byId("groups").hidden = groups.length < 2;
    const names = groups.map((group) => groupName(group, groups));
    select.replaceChildren(
      ...names.map((name, at) => h("option", { value: at, selected: at === this.group }, name)),
    );
  }

  /** Moves a control. While a slider moves, only its latest position counts. */
  async move(control, at, isFinal) {
    this.pendingMove = { control, at, isFinal };
    this.lastMove = this.pendingMove;
    const isBusy = this.isMoving;
    this.isMoving = true;
    this.show();
    if (isBusy) return;
    while (this.pendingMove) {
      const move = this.pendingMove;
      this.pendingMove = null;
      await this.set(move);
    }
    this.isMoving = false;
    this.show();
  }

  async set({ control, at, isFinal }) {
    const { name, text } = this.scenario;
    const { path, label } = control;
    const choice = control.choices[at];
    const changed = await this.checker.ask({ request: "set", text, path, value: choice.value });
    if (changed.failure) {
      this.fail([{ message: changed.failure, help: [], place: null }]);
      return;
    }
    this.moved = path;
    if (changed.text !== text)
      await this.change({ name, text: changed.text }, `${label} ${choice.label}`);
    if (isFinal) this.save(true);
  }

  /** Runs all values of a control with few trials, which draws its curve. */
  async sweep(control) {
    const { name, text } = this.scenario;
    const { edition } = this;
    this.moved = control.path;
    this.show();
    for (const choice of control.choices) {
      const { text: other } = await this.sweeper.ask({
        request: "set",
        text,
        path: control.path,
        value: choice.value,
      });
      if (!other || this.tried.some((run) => run.scenario.text === other)) continue;
      const checked = await this.sweeper.ask({ request: "check", name, text: other });
      if (checked.errors) continue;
      const trials = Math.min(FIRST_TRIALS, checked.trials);
      const run = await this.sweeper.ask({ request: "run", name, text: other, trials });
      if (this.scenario.name !== name || this.edition !== edition || this.moved !== control.path)
        return;
      const scenario = {
        name,
        text: other,
        checked,
        what: `${control.label} ${choice.label}`,
        edition,
      };
      if (!run.failure) this.add(scenario, { trials, isFinal: false, ...run }, false);
    }
  }

  /** Writes the scenario into the address. A new entry of the history lets Back return to the setting before. */
  async save(isNewEntry) {
    const address = (await addressOf(this.scenario, this.library)) + this.presentation.address;
    if (address === location.hash) return;
    // Unlike a change of `location.hash`, this does not reopen the scenario.
    history[isNewEntry ? "pushState" : "replaceState"](null, "", address);
  }

  /** Follows the address after Back, Forward or a pasted link. */
  async follow() {
    const scenario = await scenarioAt(location.hash, this.library);
    if (scenario && scenario.text !== this.scenario.text) await this.open(scenario);
    this.presentation.follow(location.hash);
  }
}

function download(name, content, type) {
  const url = URL.createObjectURL(new Blob([content], { type }));
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}

function addButtons(page) {
  themeButton();
  byId("theme").addEventListener("click", passThemeOn);
  byId("share").addEventListener("click", async () => {
    await page.save(false);
    // The path of a file on this disk means nothing elsewhere.
    const isFile = location.protocol === "file:";
    const field = h("textarea", {}, isFile ? location.hash : location.href);
    document.body.append(field);
    field.select();
    const isCopied = document.execCommand("copy");
    field.remove();
    const copied = isFile
      ? "Copied: append it to the address of any copy of this page"
      : "Link copied";
    byId("share").textContent = isCopied ? copied : "The link is in the address bar";
  });
  byId("csv").addEventListener("click", () => {
    const table = page.present?.files?.[SUMMARY];
    if (table) download(SUMMARY, table, "text/csv");
  });
  const draw = () => {
    const controls = page.present.scenario.checked.controls;
    const settings = controls
      .slice(0, 5)
      .map((control) => `${control.label} ${presentChoice(control).label}`)
      .join(" · ");
    return picture({ title: byId("title").textContent, settings });
  };
  byId("svg").addEventListener("click", () => {
    if (page.present)
      download(
        `${page.scenario.name}.svg`,
        new XMLSerializer().serializeToString(draw()),
        "image/svg+xml",
      );
  });
  byId("png").addEventListener("click", async () => {
    if (page.present) download(`${page.scenario.name}.png`, await pngOf(draw()), "image/png");
  });
  byId("toml").addEventListener("click", () => {
    download(`${page.scenario.name}.toml`, page.scenario.text, "application/toml");
  });
  byId("group").addEventListener("change", (event) => {
    page.group = Number(event.target.value);
    page.show();
  });
}

async function main() {
  const given = JSON.parse(byId("start").textContent);
  const parts = await engineParts(given?.inputs ?? {});
  const files = await unpackAll();
  const [library, schema] = ["library.json", "schema.json"].map((name) =>
    JSON.parse(new TextDecoder().decode(files.get(name))),
  );
  library.lessons = library.lessons.map((lesson) => ({ ...lesson, text: lesson.scenario, lesson }));
  const page = new Playground(parts, library);
  new Completion(page.editor, schema, library.systems);
  fillScenarios(byId("scenario"), library, (name) => page.choose(name));
  addButtons(page);
  byId("text").open = !matchMedia("(max-width: 40rem)").matches;
  addEventListener("hashchange", () => page.follow());
  document.documentElement.classList.add("ready");
  const { hash, search } = location;
  const isPresented = new URLSearchParams(search).has("present") || hash.includes(PRESENT);
  const wanted = (await scenarioAt(hash, page.library)) ?? given ?? page.library.get("quickstart");
  const isLesson = library.lessons.some(({ name }) => name === wanted.name);
  await page.open(isPresented && !isLesson ? library.lessons[0] : wanted);
  if (isPresented) page.presentation.follow(hash.includes(PRESENT) ? hash : PRESENT);
  // Otherwise a reload would start the presentation again.
  if (search) history.replaceState(null, "", location.pathname + location.hash);
  await page.save(false);
}

main().catch((error) => {
  byId("state").textContent = `The playground cannot start: ${error.message}`;
});
