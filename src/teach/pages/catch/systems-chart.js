// The last chart: waiting against old answers, for the player's store and for real systems.

import { byId, s, textWidth } from "../common/dom.js";
import { boxAround, boxesOverlap, clamp, interpolate, pathThrough } from "./geometry.js";
import { remInPixels } from "./stage.js";
import { FEW_SYSTEMS, SYSTEMS, costInWords, systemLike, yourStore } from "./systems.js";
import { STORED } from "./trial.js";

/** The distance between two ticks. */
const MS_STEP = 50;
const STALE_STEP = 0.2;

/** Radii in pixels. A finger needs more than the point that it sees. */
const SYSTEM_RADIUS = 6;
const TAP_RADIUS = 14;
const YOUR_RADIUS = 17;

/** The scales of the chart, for the present size of the stage. */
class SystemScales {
  constructor() {
    const { clientWidth: width, clientHeight: height } = byId("stage");
    this.rem = remInPixels();
    this.isNarrow = width < 600;
    this.fontSize = (this.isNarrow ? 0.8 : 0.95) * this.rem;

    const margin = Math.max(0, (width - 68 * this.rem) / 2);
    this.left = margin + 3.2 * this.rem;
    this.right = width - margin - 2.1 * this.rem;
    this.top = 2.2 * this.rem;
    this.bottom = height - 3.4 * this.rem;

    const stores = [...SYSTEMS, ...STORED.yours];
    this.msTicks = ticksUpTo(Math.max(...stores.map((store) => store.ms)), MS_STEP);
    this.staleTicks = ticksUpTo(Math.max(...stores.map((store) => store.stale)), STALE_STEP);
  }

  x(ms) {
    return interpolate(this.left, this.right, ms / this.msTicks.at(-1));
  }

  y(stale) {
    return interpolate(this.bottom, this.top, stale / this.staleTicks.at(-1));
  }

  pointOf({ ms, stale }) {
    return [this.x(ms), this.y(stale)];
  }
}

/** Multiples of `step`, from 0 to the first that is at least `most`. */
function ticksUpTo(most, step) {
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, index) => index * step);
}

/** The chart with the player's store at this TTL. A tap on a system calls `onSystem` with it. */
export function systemsChart(ttl, onSystem) {
  const scales = new SystemScales();
  const yourPoint = scales.pointOf(yourStore(ttl));
  const allYourPoints = STORED.yours.map((store) => scales.pointOf(store));

  const shown = SYSTEMS.filter(({ preset }) => !scales.isNarrow || FEW_SYSTEMS.includes(preset));
  const labels = new LabelPlacer(scales);
  labels.avoid(boxAround(yourPoint, YOUR_RADIUS));
  for (const system of shown) labels.avoid(boxAround(scales.pointOf(system), SYSTEM_RADIUS));

  // A system that is like the player's store lies under its picture, so the name goes beside that.
  const like = systemLike(ttl);
  const likeLabel = like && labels.label(like.name, yourPoint, YOUR_RADIUS);
  const yourLabel = labels.label("You", yourPoint, YOUR_RADIUS);

  const systems = shown.map((system) => {
    const point = scales.pointOf(system);
    const label = system === like ? likeLabel : labels.label(system.name, point, SYSTEM_RADIUS);
    const mark = systemMark(system, point, label, onSystem);
    mark.classList.toggle("like", system === like);
    return mark;
  });

  return s(
    "svg",
    {
      role: "group",
      "aria-label": "Wait time versus old answers, in simulations of real systems",
      "font-size": scales.fontSize,
    },
    msAxis(scales),
    staleAxis(scales),
    s("path", { class: "path", d: pathThrough(allYourPoints) }),
    pathLegend(scales),
    yourMark(yourPoint, yourLabel),
    systems,
  );
}

function msAxis(scales) {
  const { top, bottom, right, rem } = scales;
  const ticks = scales.msTicks.map((ms) => {
    const x = scales.x(ms);
    const line = s("line", { x1: x, x2: x, y1: top, y2: bottom + 5 });
    const text = s("text", { x, y: bottom + 1.6 * rem, "text-anchor": "middle" }, `${ms} ms`);
    return s("g", { class: "tick" }, line, text);
  });

  const position = { x: right + rem, y: bottom + 2.9 * rem, "text-anchor": "end" };
  return s("g", { id: "ms-axis" }, ticks, s("text", position, "Mean wait →"));
}

function staleAxis(scales) {
  const { left, right, top, rem, fontSize } = scales;
  const ticks = scales.staleTicks.map((stale) => {
    const y = scales.y(stale);
    const line = s("line", { x1: left - 5, x2: right, y1: y, y2: y });
    const position = { x: left - 8, y: y + fontSize / 3, "text-anchor": "end" };
    return s("g", { class: "tick" }, line, s("text", position, `${Math.round(100 * stale)}%`));
  });

  const y = top - rem;
  const title = s("text", { x: left - 2.6 * rem, y }, "↑ Old answers");
  const legend = "○ edgelag’s models: tap one";
  const note = s("text", { x: right + rem, y, "text-anchor": "end" }, legend);
  return s("g", { id: "stale-axis" }, ticks, title, note);
}

function pathLegend({ right, top, rem, fontSize }) {
  const words = "where the slider takes you";
  const x = right + rem - textWidth(words, fontSize);
  const y = top + 0.7 * rem;
  return [
    s("path", { class: "path", d: `M${x - 8} ${y}h-28` }),
    s("text", { x, y: y + fontSize / 3 }, words),
  ];
}

function yourMark(point, label) {
  const [x, y] = point;
  const size = 1.5 * YOUR_RADIUS;
  const dog = { href: "#glyph-dog", x: x - size / 2, y: y - size / 2, width: size, height: size };
  return s(
    "g",
    { id: "yours" },
    s("circle", { cx: x, cy: y, r: YOUR_RADIUS }),
    s("use", dog),
    label,
  );
}

function systemMark(system, center, label, onSystem) {
  const [x, y] = center;
  const attributes = {
    class: "system",
    id: system.preset,
    tabindex: 0,
    role: "img",
    "aria-label": `${system.name}: ${costInWords(system)}`,
    onclick: () => onSystem(system),
    onkeyup: () => onSystem(system),
  };
  const target = s("circle", { class: "target", cx: x, cy: y, r: TAP_RADIUS });
  const point = s("circle", { class: "point", cx: x, cy: y, r: SYSTEM_RADIUS });
  return s("g", attributes, target, point, label);
}

/** Puts each name beside its point, where it covers nothing. */
class LabelPlacer {
  constructor(scales) {
    this.scales = scales;
    this.taken = [];
  }

  avoid(box) {
    this.taken.push(box);
  }

  /** A text element. Without room it has the class `crowded`, and appears only on request. */
  label(words, point, radius) {
    // Beside the player's picture, a name may need more distance from its point.
    const boxes = [0, 7, 14].flatMap((more) => this.boxesBeside(words, point, radius + more));
    const free = boxes.find((box) => !this.taken.some((other) => boxesOverlap(box, other)));
    if (free) this.avoid(free);

    const box = free ?? boxes[0];
    const x = (box.left + box.right) / 2;
    const y = box.bottom - 0.25 * this.scales.fontSize;
    return s("text", { x, y, class: free ? "name" : "name crowded" }, words);
  }

  /** The positions for a name inside the axes, the best first. */
  boxesBeside(words, [x, y], radius) {
    const { fontSize, left, right, bottom, rem } = this.scales;
    const width = textWidth(words, fontSize, true);
    const height = 1.2 * fontSize;
    const gap = radius + 3;

    const above = y - gap - height;
    const corners = [
      [x + gap, y - height / 2],
      [x - gap - width, y - height / 2],
      [clamp(x - width / 2, left, right + rem - width), above],
      [clamp(x - width / 2, left, right + rem - width), y + gap],
      [x, above],
      [x - width, above],
      [x - gap - width, y - height - 2],
    ];
    return corners
      .map(([boxLeft, top]) => ({
        left: boxLeft,
        top,
        right: boxLeft + width,
        bottom: top + height,
      }))
      .filter((box) => box.left >= left && box.right <= right + rem + 1 && box.bottom <= bottom);
  }
}
