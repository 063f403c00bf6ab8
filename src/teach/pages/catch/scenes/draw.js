// The player draws a prediction, with a pointer or with seven sliders, the knots.

import { byId, h } from "../../common/dom.js";
import { Chart, describeChart } from "../chart.js";
import { SPAN, drawingThrough, eachSecond, withoutGaps } from "../drawing.js";
import { interpolate } from "../geometry.js";
import { eachFrame, isMotionWanted } from "../motion.js";
import { sendDrawing } from "../share.js";
import { lead, nextButton, offer, player, quietButton, say } from "../stage.js";

/** Seconds between two knots. */
const KNOT_DISTANCE = 20;

/** A stroke over fewer seconds is a slip of the finger. */
const SHORTEST_STROKE = 12;

/** The hint: how long one repetition takes, and how many seconds of the chart it covers. */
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

  // The hint moves until there is a drawing.
  eachFrame(() => {
    if (!pad.drawing) pad.paint();
    return isMotionWanted() && !pad.isComplete;
  });
}

class DrawingPad {
  constructor() {
    this.chart = null;
    /** During the first stroke, some seconds are null. */
    this.drawing = null;
    this.isComplete = false;
    /** `{ time, share }` of the pointer while it is down. */
    this.pen = null;

    this.knots = [];
    for (let time = 0; time <= SPAN; time += KNOT_DISTANCE) this.knots.push(knotSlider(time));
  }

  paint() {
    const { chart, drawing } = this;
    chart.clear();
    chart.seats(drawing, 0.35);
    if (drawing) chart.line(drawing);

    const focused = this.knots.indexOf(document.activeElement);
    if (focused >= 0) paintKnot(chart, focused * KNOT_DISTANCE, this.knots[focused].value);
    else if (!drawing) paintHint(chart);
  }

  followKnots() {
    this.accept(drawingThrough(this.knots.map((knot) => knot.value / 100)));
  }

  /** A fast pointer skips seconds, so this draws a straight line from its last position. */
  drawTo(event) {
    const to = this.chart.valuesAt(event);
    const from = this.pen ?? to;
    this.pen = to;
    this.drawing ??= eachSecond(() => null);

    const direction = Math.sign(to.time - from.time);
    for (let time = from.time; time !== to.time; time += direction) {
      const part = (time - from.time) / (to.time - from.time);
      this.drawing[time] = interpolate(from.share, to.share, part);
    }
    this.drawing[to.time] = to.share;
    this.paint();
  }

  liftPen() {
    if (!this.pen) return;
    this.pen = null;

    const drawnSeconds = this.drawing.filter((share) => share !== null).length;
    if (drawnSeconds >= SHORTEST_STROKE) {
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
      knot.value = 100 * drawing[index * KNOT_DISTANCE];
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

/** The knots are invisible; this shows the knot that has the focus, with its label. */
function paintKnot(chart, time, percentage) {
  const share = percentage / 100;
  chart.dot(time, share, 14, "ink");
  chart.dot(time, share, 10, "sea");

  // The label points to the middle of the chart, where it has room.
  const words = `${percentage}% after ${time} s ↑↓`;
  const y = chart.y(share) + (share > 0.9 ? 22 : -18);
  if (time >= SPAN / 2) chart.text(words, chart.x(time) - 20, y, "right", "ink");
  else chart.text(words, chart.x(time) + 20, y, "left", "ink");
}

/** A stroke that shows how to draw. It is a wave, so that it suggests no answer. */
function paintHint(chart) {
  // The stroke rests for a moment at its end.
  const phase = (performance.now() / HINT_PERIOD_MS) % 1;
  const part = isMotionWanted() ? Math.min(1, 1.3 * phase) : 0.7;

  const wave = eachSecond((time) => 0.18 + 0.1 * Math.sin(time / 7.5));
  const shares = wave.slice(0, 1 + HINT_SECONDS * part);
  chart.line(shares, { width: 4, opacity: 0.75 });
  chart.dot(shares.length - 1, shares.at(-1), 12, "ink");
}
