// The large parts below the figures, each with a tab. A part draws itself when its tab is open.

/**
 * All parts. `show(element, run, ask)` draws a finished run and returns whether there is something to see;
 * `ask(request)` asks the engine.
 */
const PANELS = [
  { id: "world", title: "Watch it happen", show: showWorld },
  { id: "report", title: "Full report", show: showReport },
];

/** The report page, as `edgelag run` writes it. */
function showReport(element, { files }) {
  const url = URL.createObjectURL(new Blob([files[REPORT]], { type: "text/html" }));
  const frame = h("iframe", { title: "Report", src: url });
  frame.addEventListener("load", () => URL.revokeObjectURL(url), { once: true });
  frame.addEventListener("load", passThemeOn);
  element.replaceChildren(frame);
  return true;
}

/** Gives the report the theme that was chosen on this page. Not all browsers do that themselves. */
function passThemeOn() {
  const { theme } = document.documentElement.dataset;
  const report = document.querySelector("#report iframe")?.contentDocument?.documentElement;
  if (theme && report) report.dataset.theme = theme;
}

/** Waits until an element is visible. */
function shown(element) {
  return new Promise((resolve) => {
    const look = (_, observer) => {
      if (element.clientWidth === 0) return;
      observer.disconnect();
      resolve();
    };
    new ResizeObserver(look).observe(element);
  });
}

/** One key of one trial as a moving picture, with an explanation of each stale read that is selected. */
async function showWorld(element, { scenario: { name, text } }, ask) {
  element.replaceChildren(
    h("p", { class: "fine" }, "Repeating a trial and recording one of its keys…"),
  );
  const recording = await ask({ request: "record", name, text });
  if (!recording || recording.failure) {
    element.replaceChildren(
      h("p", { class: "notice" }, recording?.failure ?? "The recording was stopped."),
    );
    return false;
  }
  const [world, why] = [h("div"), h("div", { id: "why", "aria-live": "polite" })];
  element.replaceChildren(world, why);
  // The map needs the width of its place. A newer run may replace this one in the meantime.
  await shown(element);
  if (!world.isConnected) return true;
  let latest = null;
  const onSelect = async (read) => {
    latest = read;
    why.replaceChildren();
    if (!read) return;
    // First what happened, then the remedies, which takes longer.
    for (const withRemedies of [false, true]) {
      const answer = await ask({
        request: "explain",
        name,
        text,
        ...read,
        with_remedies: withRemedies,
      });
      if (latest !== read) return;
      if (answer && !answer.failure) why.replaceChildren(...explained(answer));
      if (!withRemedies) why.scrollIntoView({ block: "nearest" });
    }
  };
  createWorld(world, recording, { onSelect });
  // In a presentation, the space bar plays.
  if (document.documentElement.dataset.step === "world") world.querySelector(".play").focus();
  return true;
}

/** The explanation of a stale read: the chart with its title, what happened, and the remedies. */
function explained({ heading, sentences, svg, verdict, remedies }) {
  const url = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  const image = h("img", { src: url, alt: heading, onload: () => URL.revokeObjectURL(url) });
  const story = sentences.map((text) => h("p", {}, text));
  if (!verdict) return [image, ...story];

  const remedy = ({ text, is_recommended }) =>
    h("p", { class: is_recommended ? "recommended" : "" }, text);
  return [h("h3", {}, verdict), ...remedies.map(remedy), image, ...story];
}

class Panels {
  constructor(host, ask) {
    Object.assign(this, { ask, run: null, drawn: new Map(), isChosen: false, isOutdated: false });
    const tab = ({ id, title }) => {
      const controls = {
        id: `${id}-tab`,
        role: "tab",
        "aria-controls": id,
        onclick: () => this.choose(id),
      };
      return h("button", { type: "button", ...controls }, title);
    };
    this.tabs = PANELS.map(tab);
    this.parts = PANELS.map(({ id }) =>
      h("div", { id, role: "tabpanel", "aria-labelledby": `${id}-tab`, class: "panel" }),
    );
    const list = h(
      "div",
      { role: "tablist", class: "tabs", onkeydown: (event) => this.key(event) },
      ...this.tabs,
    );
    host.append(list, ...this.parts);
    this.select(PANELS[0].id);
  }

  /** Opens a part on request. */
  choose(id) {
    this.isChosen = true;
    this.select(id);
  }

  select(id) {
    this.selected = id;
    PANELS.forEach((panel, at) => {
      const isSelected = panel.id === id;
      this.tabs[at].setAttribute("aria-selected", String(isSelected));
      this.tabs[at].tabIndex = isSelected ? 0 : -1;
      this.parts[at].hidden = !isSelected;
    });
    this.draw();
  }

  /** Arrow keys select the neighbouring tab. */
  key(event) {
    const step = { ArrowRight: 1, ArrowLeft: PANELS.length - 1 }[event.key];
    if (!step) return;
    const at = (PANELS.findIndex((panel) => panel.id === this.selected) + step) % PANELS.length;
    this.choose(PANELS[at].id);
    this.tabs[at].focus();
  }

  /** Shows a finished run. */
  show(run) {
    Object.assign(this, { run, isOutdated: false });
    this.draw();
  }

  /** Marks the parts as those of an earlier setting. */
  outdate() {
    this.isOutdated = true;
    for (const part of this.parts) part.classList.add("outdated");
  }

  async draw() {
    const at = PANELS.findIndex((panel) => panel.id === this.selected);
    if (!this.run || this.isOutdated || this.drawn.get(this.selected) === this.run) return;
    this.drawn.set(this.selected, this.run);
    this.parts[at].classList.remove("outdated");
    const hasContent = await PANELS[at].show(this.parts[at], this.run, this.ask);
    if (!hasContent && !this.isChosen) this.select("report");
  }
}
