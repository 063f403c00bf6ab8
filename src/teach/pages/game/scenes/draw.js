// Lets the player draw a prediction, either freehand or with seven keyboard sliders ("knots").

import { byId, h } from "../../common/dom.js";
import { Chart, describeChart } from "../chart.js";
import { SPAN, drawingThrough, eachSecond, withoutGaps } from "../drawing.js";
import { interpolate } from "../geometry.js";
import { eachFrame, shouldAnimate } from "../motion.js";
import { sendDrawing } from "../share.js";
import { lead, nextButton, offer, player, quietButton, say } from "../stage.js";

/** Knot spacing on the time axis, in seconds. */
const KNOT_SPACING = 20;

/** A first stroke that spans fewer chart seconds than this is discarded as accidental. */
const MIN_STROKE_SECONDS = 12;

/** The hint animation's loop period and its extent on the time axis. */
const HINT_PERIOD_MS = 2800;
const HINT_SECONDS = 36;

export function playDraw(scene) {
  say("Draw how many see the dog.", player.friend ? "Your turn." : "");
  describeChart(
    "Horizontal: time since the change. Vertical: share of dogs. " +
      "Draw with a pointer, or use the seven sliders.",
  );

  const pad = new DrawingPad();
  byId("knots").append(...pad.knots);
  for (const knot of pad.knots) {
    scene.listen(knot, "input", () => pad.followKnots());
    scene.listen(knot, "focus", () => pad.paint());
    scene.listen(knot, "blur", () => pad.paint());
  }

  scene.listen(byId("plot"), "pointerdown", (event) => pad.drawTo(event));
  scene.listen(window, "pointermove", (event) => {
    if (pad.pen) pad.drawTo(event);
  });
  scene.listen(window, "pointerup", () => pad.liftPen());
  scene.listen(window, "pointercancel", () => pad.liftPen());

  scene.onLayout(() => {
    pad.chart = new Chart();
    pad.paint();
  });
  lead(pad.knots[0]);

  // Loop the hint until the player has drawn something.
  eachFrame(() => {
    if (!pad.drawing) pad.paint();
    return shouldAnimate() && !pad.isComplete;
  });
}

class DrawingPad {
  constructor() {
    this.chart = null;
    /** The prediction so far. Undrawn entries are null until the first stroke ends. */
    this.drawing = null;
    this.isComplete = false;
    /** The pointer's last `{ time, fraction }` during a stroke, or null between strokes. */
    this.pen = null;

    this.knots = [];
    for (let time = 0; time <= SPAN; time += KNOT_SPACING) this.knots.push(knotSlider(time));
  }

  paint() {
    const { chart, drawing } = this;
    chart.clear();
    chart.seats(drawing, 0.35);
    if (drawing) chart.line(drawing);

    const focused = this.knots.indexOf(document.activeElement);
    if (focused >= 0) paintKnot(chart, focused * KNOT_SPACING, this.knots[focused].value);
    else if (!drawing) paintHint(chart);
  }

  followKnots() {
    this.accept(drawingThrough(this.knots.map((knot) => knot.value / 100)));
  }

  /** Extends the stroke to the pointer, interpolating over any seconds that a fast drag skipped. */
  drawTo(event) {
    const to = this.chart.valuesAt(event);
    const from = this.pen ?? to;
    this.pen = to;
    this.drawing ??= eachSecond(() => null);

    const direction = Math.sign(to.time - from.time);
    for (let time = from.time; time !== to.time; time += direction) {
      const progress = (time - from.time) / (to.time - from.time);
      this.drawing[time] = interpolate(from.fraction, to.fraction, progress);
    }
    this.drawing[to.time] = to.fraction;
    this.paint();
  }

  liftPen() {
    if (!this.pen) return;
    this.pen = null;

    const drawnSeconds = this.drawing.filter((fraction) => fraction !== null).length;
    if (drawnSeconds >= MIN_STROKE_SECONDS) {
      this.accept(withoutGaps(this.drawing));
      return;
    }
    this.drawing = null;
    this.paint();
  }

  accept(drawing) {
    this.drawing = drawing;
    player.drawing = drawing;
    for (const [index, knot] of this.knots.entries()) {
      knot.value = 100 * drawing[index * KNOT_SPACING];
    }

    if (!this.isComplete) {
      this.isComplete = true;
      offer(nextButton("Ask everyone", "rain"), quietButton("send", "Share", sendDrawing));
    }
    this.paint();
  }
}

function knotSlider(time) {
  return h("input", {
    type: "range",
    step: 5,
    value: 0,
    "aria-orientation": "vertical",
    "aria-label": `Percent who see the dog ${time} seconds after the change`,
  });
}

/** Draws a handle and label for the focused knot, since the slider itself is invisible. */
function paintKnot(chart, time, percentage) {
  const fraction = percentage / 100;
  chart.dot(time, fraction, 14, "ink");
  chart.dot(time, fraction, 10, "sea");

  // Put the label on the side facing the center so it isn't clipped.
  const label = `${percentage}% after ${time} s ↑↓`;
  const y = chart.y(fraction) + (fraction > 0.9 ? 22 : -18);
  if (time >= SPAN / 2) chart.text(label, chart.x(time) - 20, y, "right", "ink");
  else chart.text(label, chart.x(time) + 20, y, "left", "ink");
}

/** Draws a demo stroke, using a sine wave so it doesn't bias the player's guess. */
function paintHint(chart) {
  // Finish early in each loop so the stroke pauses before restarting.
  const phase = (performance.now() / HINT_PERIOD_MS) % 1;
  const progress = shouldAnimate() ? Math.min(1, 1.3 * phase) : 0.7;

  const wave = eachSecond((time) => 0.18 + 0.1 * Math.sin(time / 7.5));
  const fractions = wave.slice(0, 1 + HINT_SECONDS * progress);
  chart.line(fractions, { width: 4, opacity: 0.75 });
  chart.dot(fractions.length - 1, fractions.at(-1), 12, "ink");
}
