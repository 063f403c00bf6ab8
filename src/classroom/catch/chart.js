// The chart: seconds since the change across, the share of dogs up. A canvas, because a thousand pictures move on it.

const READERS = 1000;

/** The pictures at the size of a seat, in a square of 24: path, colour, and whether it is a detail. */
const SHAPES = {
  cat: [
    [
      "M2.3 2.3Q3 1.5 3.8 2.2L8.8 6.8Q12 6 15.2 6.8L20.2 2.2Q21 1.5 21.7 2.3Q23.4 9 22.2 14Q20.5 21.8 12 21.8Q3.5 21.8 1.8 14Q.6 9 2.3 2.3Z",
      "cat",
    ],
    [
      "M6.2 13.2a1.7 2.3 0 1 0 3.4 0a1.7 2.3 0 1 0-3.4 0M14.4 13.2a1.7 2.3 0 1 0 3.4 0a1.7 2.3 0 1 0-3.4 0M10.6 16.6h2.8L12 18.2z",
      "dark",
      true,
    ],
  ],
  dog: [
    ["M6.5 4Q12 .6 17.5 4Q19.6 9 19.1 14.5Q17.8 22.3 12 22.3Q6.2 22.3 4.9 14.5Q4.4 9 6.5 4Z", "dog"],
    [
      "M7.3 2.8Q1.4 1.9 .7 10.5Q.4 18 3.8 18Q6.7 17.4 6.9 10.5Q7.1 7 8.7 4.6ZM16.7 2.8Q22.6 1.9 23.3 10.5Q23.6 18 20.2 18Q17.3 17.4 17.1 10.5Q16.9 7 15.3 4.6Z",
      "dog2",
    ],
    [
      "M9.3 15.2a2.7 2.1 0 1 0 5.4 0a2.7 2.1 0 1 0-5.4 0M8.3 10.3a1.2 1.4 0 1 0 2.4 0a1.2 1.4 0 1 0-2.4 0M13.3 10.3a1.2 1.4 0 1 0 2.4 0a1.2 1.4 0 1 0-2.4 0",
      "dark",
      true,
    ],
  ],
  wait: [
    [
      "M5 2H19V4.5H17.5Q17.5 9.5 13.5 12Q17.5 14.5 17.5 19.5H19V22H5V19.5H6.5Q6.5 14.5 10.5 12Q6.5 9.5 6.5 4.5H5Z",
      "soft",
    ],
  ],
};

/** The colours of the style sheet, in the present scheme. A canvas does not understand `light-dark()`. */
function inks() {
  const probe = document.body.appendChild(h("i"));
  const resolved = (name) => {
    probe.style.color = `var(--${name})`;
    return [name, getComputedStyle(probe).color];
  };
  const all = ["sea", "ink", "soft", "rule", "cat", "dog", "dog2", "dark"].map(resolved);
  probe.remove();
  return Object.fromEntries(all);
}

/** The chart for the present size and colours; a change of either needs a new one. */
class Chart {
  constructor() {
    const { clientWidth: width, clientHeight: height } = byId("stage");
    const canvas = byId("plot");
    this.ratio = Math.min(devicePixelRatio, 3);
    [canvas.width, canvas.height] = [width * this.ratio, height * this.ratio];
    this.context = canvas.getContext("2d");
    this.context.scale(this.ratio, this.ratio);
    this.context.lineJoin = this.context.lineCap = "round";
    this.ink = inks();
    const style = getComputedStyle(document.documentElement);
    [this.rem, this.font] = [parseFloat(style.fontSize), style.fontFamily];
    const isNarrow = width < 600;
    this.width = Math.min(width - (isNarrow ? 5 : 9.5) * this.rem, 68 * this.rem);
    this.height = height - 3.25 * this.rem;
    this.left = (width - this.width) / 2 + (isNarrow ? 1.4 * this.rem : 0);
    this.top = 0.75 * this.rem;
    // Of the grids with a seat for each reader, choose the most square seats.
    const distortion = (columns) => Math.abs(Math.log(this.width / columns / (this.height / (READERS / columns))));
    this.columns = [20, 25, 40, 50].reduce((best, next) => (distortion(next) < distortion(best) ? next : best));
    this.rows = READERS / this.columns;
    this.seat = 0.92 * Math.min(this.width / this.columns, this.height / this.rows);
    this.sprites = Object.fromEntries(Object.entries(SHAPES).map(([name, parts]) => [name, this.sprite(parts)]));
  }

  sprite(parts) {
    const size = Math.max(1, Math.ceil(this.seat * this.ratio));
    const canvas = h("canvas", { width: size, height: size });
    const context = canvas.getContext("2d");
    context.scale(size / 24, size / 24);
    for (const [path, colour, isDetail] of parts) {
      context.fillStyle = this.ink[colour];
      if (!isDetail || size > 17) context.fill(new Path2D(path));
    }
    return canvas;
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
    return [clamp(time, 0, SPAN), clamp(1 - (clientY - canvas.top - this.top) / this.height, 0, 1)];
  }

  /** Leaves only the axes. */
  clear() {
    this.context.clearRect(0, 0, byId("plot").width, byId("plot").height);
    this.stroke(
      [
        [0, 1],
        [0, 0],
        [SPAN, 0],
      ],
      { colour: "rule", width: 2 },
    );
    const below = this.y(0) + 1.3 * this.rem;
    this.text("now", this.x(0), below, "left");
    this.text("1 min", this.x(MINUTE), below, "center");
    this.text("2 min", this.x(SPAN), below, "right");
    this.text("all", this.left - 9, this.y(1) + this.rem / 3, "right");
    this.text("none", this.left - 9, this.y(0) - this.rem / 2, "right");
  }

  text(words, x, y, align, colour = "soft") {
    const font = `600 ${this.rem}px ${this.font}`;
    Object.assign(this.context, { font, textAlign: align, textBaseline: "middle", lineWidth: 7 });
    Object.assign(this.context, { strokeStyle: this.ink.sea, fillStyle: this.ink[colour] });
    this.context.strokeText(words, x, y);
    this.context.fillText(words, x, y);
  }

  /** Joins points of `[time, share]`. */
  stroke(points, { colour = "ink", width = 5, dashes = [], opacity = 1 } = {}) {
    const { context } = this;
    context.save();
    context.beginPath();
    for (const [time, share] of points) context.lineTo(this.x(time), this.y(share));
    context.setLineDash(dashes);
    Object.assign(context, { strokeStyle: this.ink[colour], lineWidth: width, globalAlpha: opacity });
    context.stroke();
    context.restore();
  }

  /** Draws shares by second, on a margin that sets them off from the readers. */
  line(shares, style = {}) {
    const points = [...shares.entries()].filter(([, share]) => share !== null);
    this.stroke(points, { colour: "sea", width: (style.width ?? 5) + 6 });
    this.stroke(points, style);
  }

  dot(time, share, radius, colour) {
    this.context.fillStyle = this.ink[colour];
    this.context.beginPath();
    this.context.arc(this.x(time), this.y(share), radius, 0, 2 * Math.PI);
    this.context.fill();
  }

  picture(name, time, share) {
    const { seat } = this;
    this.context.drawImage(this.sprites[name], this.x(time) - seat / 2, this.y(share) - seat / 2, seat, seat);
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

/** The true line of the trial is dotted wherever a drawing is beside it. */
const TRUE_LINE = { width: 3, dashes: [2, 8] };

function describeChart(words) {
  byId("plot").setAttribute("aria-label", words);
}
