// The chart: seconds since the change across, the share of dogs up. It is a canvas, because a
// thousand pictures move on it.

import { byId } from "../common/dom.js";
import { SPAN } from "./drawing.js";
import { clamp } from "./geometry.js";
import { paintSprites, resolveInks } from "./sprites.js";
import { remInPixels } from "./stage.js";
import { MINUTE } from "./trial.js";

export const READERS = 1000;

/** The numbers of columns with which a grid has exactly one seat for each reader. */
const COLUMN_COUNTS = [20, 25, 40, 50];

/** The true line is dashed wherever a drawing is beside it. */
export const TRUE_LINE_STYLE = { width: 6, dashes: [10, 12] };

/** The chart for the present size and colors; a change of either needs a new one. */
export class Chart {
  constructor() {
    const { clientWidth: width, clientHeight: height } = byId("stage");
    const pixelRatio = Math.min(devicePixelRatio, 3);
    this.context = resizePlot(width, height, pixelRatio);
    this.ink = resolveInks();
    this.rem = remInPixels();
    this.font = `600 ${this.rem}px ${getComputedStyle(document.documentElement).fontFamily}`;

    // A narrow chart moves to the right, to leave room for the words at its axis.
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

  y(share) {
    return this.top + (1 - share) * this.height;
  }

  /** The second and the share under a pointer. */
  valuesAt({ clientX, clientY }) {
    const canvas = byId("plot").getBoundingClientRect();
    const time = Math.round(((clientX - canvas.left - this.left) / this.width) * SPAN);
    const share = 1 - (clientY - canvas.top - this.top) / this.height;
    return { time: clamp(time, 0, SPAN), share: clamp(share, 0, 1) };
  }

  /** Leaves only the axes. */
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

    const beside = this.left - 9;
    this.text("all", beside, this.y(1) + this.rem / 3, "right");
    this.text("none", beside, this.y(0) - this.rem / 2, "right");
  }

  timeLabel(words, time, align) {
    this.text(words, this.x(time), this.y(0) + 1.3 * this.rem, align);
  }

  /** Writes at a position in pixels, on a margin that sets the words off from the readers. */
  text(words, x, y, align, color = "soft") {
    const { context } = this;
    context.font = this.font;
    context.textAlign = align;
    context.textBaseline = "middle";

    context.lineWidth = 7;
    context.strokeStyle = this.ink.sea;
    context.strokeText(words, x, y);

    context.fillStyle = this.ink[color];
    context.fillText(words, x, y);
  }

  /** Names a line, on a plate that hides the readers behind it. `x` and `y` are its center. */
  tag(words, x, y) {
    const { context, rem } = this;
    context.font = this.font;
    const width = context.measureText(words).width + rem;

    context.fillStyle = this.ink.sea;
    context.fillRect(x - width / 2, y - 0.75 * rem, width, 1.5 * rem);
    this.text(words, x, y, "center", "ink");
  }

  /** Joins points of `[time, share]`. */
  stroke(points, { color = "ink", width = 5, dashes = [], opacity = 1 } = {}) {
    const { context } = this;
    context.save();
    context.strokeStyle = this.ink[color];
    context.lineWidth = width;
    context.globalAlpha = opacity;
    context.setLineDash(dashes);

    context.beginPath();
    for (const [time, share] of points) context.lineTo(this.x(time), this.y(share));
    context.stroke();
    context.restore();
  }

  /** Draws shares by second, on a margin that sets them off from the readers. */
  line(shares, options = {}) {
    const { width = 5, ...style } = options;
    const points = [...shares.entries()].filter(([, share]) => share !== null);
    this.stroke(points, { color: "sea", width: width + 6 });
    this.stroke(points, { width, ...style });
  }

  dot(time, share, radius, color) {
    this.context.fillStyle = this.ink[color];
    this.context.beginPath();
    this.context.arc(this.x(time), this.y(share), radius, 0, 2 * Math.PI);
    this.context.fill();
  }

  picture(name, time, share) {
    const size = this.seatSize;
    const left = this.x(time) - size / 2;
    const top = this.y(share) - size / 2;
    this.context.drawImage(this.sprites[name], left, top, size, size);
  }

  /** The time in the middle of a column of seats. */
  timeOf(column) {
    return ((column + 0.5) / this.columns) * SPAN;
  }

  /** Shows what a drawing means: dogs in the seats below it, cats above. */
  seats(drawing, opacity) {
    this.context.globalAlpha = opacity;
    for (let column = 0; column < this.columns; column += 1) {
      const time = this.timeOf(column);
      const drawn = drawing?.[Math.round(time)] ?? null;

      for (let row = 0; row < this.rows; row += 1) {
        const share = (row + 0.5) / this.rows;
        if (drawn === null) this.dot(time, share, 1.7, "soft");
        else this.picture(share < drawn ? "dog" : "cat", time, share);
      }
    }
    this.context.globalAlpha = 1;
  }
}

/** Gives the canvas a size in CSS pixels, and returns its context. */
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

export function describeChart(words) {
  byId("plot").setAttribute("aria-label", words);
}
