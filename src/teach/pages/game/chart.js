// Plots the fraction of readers who see the dog against seconds since the write. Each reader gets
// one grid cell, or "seat". The chart uses a canvas because it animates 1,000 sprites.

import { byId } from "../common/dom.js";
import { SPAN } from "./drawing.js";
import { clamp } from "./geometry.js";
import { paintSprites, resolveInks } from "./sprites.js";
import { remInPixels } from "./stage.js";
import { MINUTE } from "./trial.js";

export const READERS = 1000;

/** Candidate column counts. Each divides `READERS` evenly, so no seat is left empty. */
const COLUMN_COUNTS = [20, 25, 40, 50];

/** Dashes distinguish the true curve from the player's drawing. */
export const TRUE_LINE_STYLE = { width: 6, dashes: [10, 12] };

/** A canvas renderer. It caches the stage size and theme colors, so recreate it if they change. */
export class Chart {
  constructor() {
    const { clientWidth: width, clientHeight: height } = byId("stage");
    const pixelRatio = Math.min(devicePixelRatio, 3);
    this.context = resizePlot(width, height, pixelRatio);
    this.ink = resolveInks();
    this.rem = remInPixels();
    this.font = `600 ${this.rem}px ${getComputedStyle(document.documentElement).fontFamily}`;

    // On narrow screens, shift the plot right to fit the y-axis labels.
    const isNarrow = width < 600;
    const margins = (isNarrow ? 5 : 9.5) * this.rem;
    const shift = isNarrow ? 1.4 * this.rem : 0;
    this.width = Math.min(width - margins, 68 * this.rem);
    this.height = height - 3.25 * this.rem;
    this.left = (width - this.width) / 2 + shift;
    this.top = 0.75 * this.rem;

    this.columns = columnsForSquareSeats(this.width, this.height);
    this.rows = READERS / this.columns;
    this.seatSize = 0.92 * Math.min(this.width / this.columns, this.height / this.rows);
    this.sprites = paintSprites(Math.max(1, Math.ceil(this.seatSize * pixelRatio)), this.ink);
  }

  x(time) {
    return this.left + (time / SPAN) * this.width;
  }

  y(fraction) {
    return this.top + (1 - fraction) * this.height;
  }

  /** Converts a pointer position to `{ time, fraction }`, clamped to the plot area. */
  valuesAt({ clientX, clientY }) {
    const canvas = byId("plot").getBoundingClientRect();
    const time = Math.round(((clientX - canvas.left - this.left) / this.width) * SPAN);
    const fraction = 1 - (clientY - canvas.top - this.top) / this.height;
    return { time: clamp(time, 0, SPAN), fraction: clamp(fraction, 0, 1) };
  }

  /** Clears the canvas and redraws the axes. */
  clear() {
    this.context.clearRect(0, 0, byId("plot").width, byId("plot").height);
    const corners = [
      [0, 1],
      [0, 0],
      [SPAN, 0],
    ];
    this.stroke(corners, { color: "rule", width: 2 });

    this.timeLabel("now", 0, "left");
    this.timeLabel("1 min", MINUTE, "center");
    this.timeLabel("2 min", SPAN, "right");

    const labelX = this.left - 9;
    this.text("all", labelX, this.y(1) + this.rem / 3, "right");
    this.text("none", labelX, this.y(0) - this.rem / 2, "right");
  }

  timeLabel(label, time, align) {
    this.text(label, this.x(time), this.y(0) + 1.3 * this.rem, align);
  }

  /** Draws text at pixel coordinates, with a halo to keep it legible over the sprites. */
  text(label, x, y, align, color = "soft") {
    const { context } = this;
    context.font = this.font;
    context.textAlign = align;
    context.textBaseline = "middle";

    context.lineWidth = 7;
    context.strokeStyle = this.ink.sea;
    context.strokeText(label, x, y);

    context.fillStyle = this.ink[color];
    context.fillText(label, x, y);
  }

  /** Draws a curve label on an opaque background, centered at pixel coordinates `x`, `y`. */
  tag(label, x, y) {
    const { context, rem } = this;
    context.font = this.font;
    const width = context.measureText(label).width + rem;

    context.fillStyle = this.ink.sea;
    context.fillRect(x - width / 2, y - 0.75 * rem, width, 1.5 * rem);
    this.text(label, x, y, "center", "ink");
  }

  /** Draws a polyline through `[time, fraction]` points. */
  stroke(points, { color = "ink", width = 5, dashes = [], opacity = 1 } = {}) {
    const { context } = this;
    context.save();
    context.strokeStyle = this.ink[color];
    context.lineWidth = width;
    context.globalAlpha = opacity;
    context.setLineDash(dashes);

    context.beginPath();
    for (const [time, fraction] of points) context.lineTo(this.x(time), this.y(fraction));
    context.stroke();
    context.restore();
  }

  /** Plots one fraction per second, with a halo so the curve stands out from the sprites. */
  line(fractions, options = {}) {
    const { width = 5, ...style } = options;
    const points = [...fractions.entries()].filter(([, fraction]) => fraction !== null);
    this.stroke(points, { color: "sea", width: width + 6 });
    this.stroke(points, { width, ...style });
  }

  dot(time, fraction, radius, color) {
    this.context.fillStyle = this.ink[color];
    this.context.beginPath();
    this.context.arc(this.x(time), this.y(fraction), radius, 0, 2 * Math.PI);
    this.context.fill();
  }

  picture(name, time, fraction) {
    const size = this.seatSize;
    const left = this.x(time) - size / 2;
    const top = this.y(fraction) - size / 2;
    this.context.drawImage(this.sprites[name], left, top, size, size);
  }

  /** Returns the time at the center of `column`, in seconds. */
  columnTime(column) {
    return ((column + 0.5) / this.columns) * SPAN;
  }

  /** Previews a prediction by filling the seats below the curve with dogs, the rest with cats. */
  seats(drawing, opacity) {
    this.context.globalAlpha = opacity;
    for (let column = 0; column < this.columns; column += 1) {
      const time = this.columnTime(column);
      const predicted = drawing?.[Math.round(time)] ?? null;

      for (let row = 0; row < this.rows; row += 1) {
        const fraction = (row + 0.5) / this.rows;
        if (predicted === null) this.dot(time, fraction, 1.7, "soft");
        else this.picture(fraction < predicted ? "dog" : "cat", time, fraction);
      }
    }
    this.context.globalAlpha = 1;
  }
}

/** Resizes the canvas and returns a context scaled to CSS pixels. */
function resizePlot(width, height, pixelRatio) {
  const canvas = byId("plot");
  canvas.width = width * pixelRatio;
  canvas.height = height * pixelRatio;

  const context = canvas.getContext("2d");
  context.scale(pixelRatio, pixelRatio);
  context.lineJoin = "round";
  context.lineCap = "round";
  return context;
}

function columnsForSquareSeats(width, height) {
  function distortion(columns) {
    const seatWidth = width / columns;
    const seatHeight = height / (READERS / columns);
    return Math.abs(Math.log(seatWidth / seatHeight));
  }
  return COLUMN_COUNTS.toSorted((a, b) => distortion(a) - distortion(b))[0];
}

export function describeChart(description) {
  byId("plot").setAttribute("aria-label", description);
}
