// Key figures over the settings that were tried with one control. The engine draws them, like the charts of a report.

/** More charts would push the map out of sight. */
const MOST_CURVES = 2;

/** The data of a chart, as `src/report/charts/setting.rs` takes it. Settings are spaced as on their slider. */
function curveChart({ figure, dots }, control) {
  const { name, write, tone = "neutral" } = figure;
  const quantity = { rate: "share", per_month: "number" }[figure.key[2]] ?? "seconds";

  const point = ({ at, label, row, isPresent }) => {
    const hasInterval = row.ci_lo !== null && row.ci_hi !== null && row.ci_lo < row.ci_hi;
    const interval = hasInterval ? `${write(row.ci_lo)} to ${write(row.ci_hi)}` : "";
    return {
      at,
      name: label,
      value: { number: row.value, text: write(row.value), interval },
      interval: hasInterval ? [row.ci_lo, row.ci_hi] : null,
      misses: false,
      is_chosen: isPresent,
    };
  };

  const setting = {
    name: `${control.label}, in the steps of its control`,
    quantity,
    tone,
    points: dots.map(point),
  };
  return { name: "curve", title: `${name} by ${control.label}`, subtitle: "", plot: { setting } };
}

/** Whether chance cannot explain the differences along a curve. */
function hasClearSlope({ dots }) {
  return dots.some((a) => dots.some((b) => !overlap(a.row, b.row)));
}

/** An `svg` element from the engine, which has escaped all names. */
function chartElement(svg) {
  return new DOMParser().parseFromString(svg, "text/html").querySelector("svg");
}

/** One chart, below a list from which to choose its figure. */
class CurveView {
  constructor({ ask, onPick, onChoose }) {
    Object.assign(this, {
      ask,
      onChoose,
      picked: null,
      wanted: null,
      drawn: null,
      isDrawing: false,
    });
    const onchange = () => {
      this.picked = this.list.value;
      onPick();
    };
    this.list = h("select", { "aria-label": "Figure of this chart", onchange });
    this.plot = h("div", { class: "plot" });
    this.element = h("figure", { class: "curve" }, h("figcaption", {}, this.list), this.plot);
  }

  show(curve, control, names) {
    // New options would close the list while somebody chooses.
    if (String([...this.list.options].map(({ value }) => value)) !== String(names)) {
      this.list.replaceChildren(...names.map((name) => h("option", {}, name)));
    }
    this.list.value = curve.figure.name;
    this.wanted = { curve, chart: curveChart(curve, control) };
    this.draw();
  }

  /** Asks for one drawing at a time. While a slider moves, only the latest data count. */
  async draw() {
    if (this.isDrawing) return;
    this.isDrawing = true;
    while (this.wanted) {
      const { curve, chart } = this.wanted;
      this.wanted = null;
      this.dots = curve.dots;
      if (JSON.stringify(chart) === this.drawn) continue;

      this.drawn = JSON.stringify(chart);
      this.plot.replaceChildren(await this.content(curve, chart));
      this.plot.dataset.values = curve.dots.map(({ row }) => row.value);
    }
    this.isDrawing = false;
  }

  async content({ figure, dots }, chart) {
    const texts = new Set(dots.map(({ row }) => figure.write(row.value)));
    if (texts.size === 1)
      return h("p", {}, `The same at all ${dots.length} settings: ${[...texts][0]}.`);

    const answer = await this.ask({ request: "draw", chart });
    if (!answer?.svg) {
      this.drawn = null;
      return h("p", { class: "notice" }, answer?.failure ?? "The drawing was stopped.");
    }

    // A chart ends with the tooltips of its points, in their order.
    const svg = chartElement(answer.svg);
    svg.querySelectorAll(":scope > rect").forEach((tooltip, at) => {
      tooltip.addEventListener("click", () => this.onChoose(this.dots[at].run));
    });
    return svg;
  }
}

class Curves {
  /** `ask(request)` asks the engine; `onChoose(run)` returns to the setting of a dot. */
  constructor(host, { ask, onChoose }) {
    const onPick = () => this.show(this.curves, this.control);
    this.host = host;
    this.views = Array.from(
      { length: MOST_CURVES },
      () => new CurveView({ ask, onPick, onChoose }),
    );
    this.note = h("p", { class: "fine" });
    host.append(...this.views.map(({ element }) => element), this.note);
  }

  /** Shows the figures that were picked, or else the first that the control changes. A curve is a `figure` with `dots`. */
  show(all, control) {
    const curves = all.filter(({ dots }) => dots.length > 1);
    Object.assign(this, { curves, control });
    this.host.hidden = curves.length === 0;
    if (curves.length === 0) return;

    const names = curves.map(({ figure }) => figure.name);
    const picked = this.views.map((view) => curves[names.indexOf(view.picked)]);
    const others = curves.filter((curve) => !picked.includes(curve));
    others.sort((a, b) => hasClearSlope(b) - hasClearSlope(a));

    this.views.forEach((view, at) => {
      const curve = picked[at] ?? others.shift();
      view.element.hidden = !curve;
      if (curve) view.show(curve, control, names);
    });

    const trials = curves[0].dots[0].isQuick ? `Each dot has ${FIRST_TRIALS} trials. ` : "";
    this.note.textContent = `${trials}The band is the 95 % interval. Click a dot to go to its setting.`;
  }
}
