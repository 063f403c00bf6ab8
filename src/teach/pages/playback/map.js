// A map of locations over an outline of the continents, with their names.

import { fill, s, textWidth } from "../common/dom.js";
import { cut } from "../common/format.js";
import { equalEarth, landRings } from "../common/globe.js";
import { clamp, onWidth, translation } from "./drawing.js";

/** The distance between rows of locations without coordinates. */
const ROW_PITCH = 46;
/** The size of names, as in world.css. */
const NAME_SIZE = 11.5;
const ARROW_DIRECTIONS = {
  ArrowRight: { x: 1, y: 0 },
  ArrowLeft: { x: -1, y: 0 },
  ArrowUp: { x: 0, y: -1 },
  ArrowDown: { x: 0, y: 1 },
};

/** The range of some degrees with a margin: about `leastSpan` wide or more, and within ±`limit`. */
function rangeWithMargin(degrees, { leastSpan, limit }) {
  if (degrees.length === 0) return [-limit, limit];

  const low = Math.min(...degrees);
  const high = Math.max(...degrees);
  const margin = Math.max((leastSpan - (high - low)) / 2, 0.2 * (high - low));
  return [Math.max(low - margin, -limit), Math.min(high + margin, limit)];
}

/** The projected bounds of a region that has these pins, and at least a part of a continent. */
function boundsAround(pins) {
  const longitudes = pins.map((pin) => pin.lon);
  const latitudes = pins.map((pin) => pin.lat);
  const [west, east] = rangeWithMargin(longitudes, { leastSpan: 50, limit: 180 });
  const [south, north] = rangeWithMargin(latitudes, { leastSpan: 24, limit: 80 });

  // Meridians are curved, so the corners are not enough.
  const steps = 20;
  const xs = [];
  for (let step = 0; step <= steps; step += 1) {
    const lat = south + ((north - south) * step) / steps;
    xs.push(equalEarth(west, lat)[0], equalEarth(east, lat)[0]);
  }

  const left = Math.min(...xs);
  const top = equalEarth(0, north)[1];
  return { left, top, width: Math.max(...xs) - left, height: top - equalEarth(0, south)[1] };
}

/** The path of all land. */
function landPath(project) {
  const point = ([lon, lat]) => {
    const [x, y] = project(lon, lat);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  const rings = landRings().map((ring) => `M${ring.map(point).join("L")}Z`);
  return rings.join("");
}

/** How far a pin is in a direction. Distance across it counts more; Infinity if it is behind. */
function distanceToward(direction, from, pin) {
  const x = pin.x - from.x;
  const y = pin.y - from.y;
  const along = x * direction.x + y * direction.y;
  const across = Math.abs(x * direction.y) + Math.abs(y * direction.x);
  return along > 0.5 ? along + 2.5 * across : Infinity;
}

/**
 * A subclass draws the pins. It defines:
 *
 * - `paint(pin)`: half the width `r` and half the height `rise` of a pin, and its class `look`;
 * - `namesOf(pin)`: its names, the preferred one first;
 * - `covered()`: the boxes in which no name may stand.
 */
export class WorldMap {
  /** The size of the picture, and the height of its part with the land. */
  width = 0;
  height = 0;
  ground = 0;
  /** The boxes of pins and names. */
  taken = [];

  /**
   * Calls `choose(name)` on a click or Enter, and `look(name or null)` when the pointer or the
   * focus moves.
   */
  constructor(host, pins, { label, choose, look }) {
    this.pins = pins;
    this.choose = choose;
    this.look = look;
    this.located = pins.filter((pin) => pin.lat !== null);
    this.unlocated = pins.filter((pin) => pin.lat === null);
    /** The name of the one pin that Tab reaches. */
    this.cursor = pins[0]?.name ?? null;

    this.svg = s("svg", { class: "map", role: "group", "aria-label": label });
    this.svg.addEventListener("keydown", (event) => this.key(event));
    host.append(this.svg);

    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
  }

  /** @abstract @returns {any} The drawing of a pin. */
  paint(_pin) {}

  /** @abstract @returns {any} The names that a pin can be labeled with, the best first. */
  namesOf(_pin) {}

  /** The boxes that labels must keep clear of. */
  covered() {
    return [];
  }

  /** Sets the height of the ground, and returns the function from degrees to the picture. */
  projection() {
    const bounds = boundsAround(this.located);
    const ratio = clamp(bounds.height / bounds.width, 0.42, 0.62);
    // The controls below the map stay in sight.
    const mostHeight = Math.max(0.42 * innerHeight, 300);
    this.ground = Math.round(Math.min(this.width * ratio, mostHeight));

    const scale = Math.min(this.width / bounds.width, this.ground / bounds.height);
    const marginX = (this.width - scale * bounds.width) / 2;
    const marginY = (this.ground - scale * bounds.height) / 2;
    return (lon, lat) => {
      const [x, y] = equalEarth(lon, lat);
      return [marginX + (x - bounds.left) * scale, marginY + (bounds.top - y) * scale];
    };
  }

  /** Gives each pin its `x` and `y`. */
  locate(project) {
    for (const pin of this.located) [pin.x, pin.y] = project(pin.lon, pin.lat);

    this.height = this.ground;
    if (this.located.length === 0) this.locateOnEllipse();
    else if (this.unlocated.length > 0) this.locateBelowLand();
  }

  locateBelowLand() {
    const count = this.unlocated.length;
    const pitch = count > 40 ? 30 : 90;
    const inRow = Math.max(Math.min(Math.floor(this.width / pitch), count), 1);

    for (const [at, pin] of this.unlocated.entries()) {
      pin.x = (((at % inRow) + 0.5) / inRow) * this.width;
      pin.y = this.ground + 34 + Math.floor(at / inRow) * ROW_PITCH;
    }
    this.height += Math.ceil(count / inRow) * ROW_PITCH + 18;
  }

  locateOnEllipse() {
    const radius = Math.min(this.width, this.height) / 2 - 40;
    for (const [at, pin] of this.unlocated.entries()) {
      const angle = (at / this.unlocated.length) * 2 * Math.PI - Math.PI;
      pin.x = this.width / 2 + radius * 1.6 * Math.cos(angle);
      pin.y = this.height / 2 + radius * Math.sin(angle);
    }
  }

  draw() {
    if (!this.width) return;
    this.project = this.projection();
    this.locate(this.project);

    const { width, height, ground } = this;
    fill(this.svg, { viewBox: `0 0 ${width} ${height}`, width, height }, []);

    // The nested SVG clips the land at the edge of the map.
    const d = this.located.length > 0 ? landPath(this.project) : "";
    this.svg.replaceChildren(s("svg", { width, height: ground }, s("path", { class: "land", d })));
    if (height > ground) {
      this.svg.append(s("path", { class: "divider", d: `M0 ${ground + 6}H${width}` }));
    }

    this.layers = { pins: s("g"), labels: s("g", { class: "names", "aria-hidden": "true" }) };
    this.svg.append(this.layers.pins, this.layers.labels);
    this.drawPins();
  }

  /** Draws large pins first, so that small ones are on top; those with a role come last. */
  drawPins() {
    const painted = this.pins.map((pin) => ({ pin, ...this.paint(pin) }));
    painted.sort((a, b) => a.pin.roles.length - b.pin.roles.length || b.r - a.r);

    this.layers.pins.replaceChildren(...painted.map((one) => this.dot(one)));
    this.drawNames(painted);
  }

  /** The element of a pin, with only the area that reacts to the pointer. */
  dot({ pin, r, look, label }) {
    const attributes = {
      class: `pin ${look}`,
      "data-location": pin.name,
      role: "button",
      tabindex: pin.name === this.cursor ? 0 : -1,
      "aria-label": label,
      transform: translation(pin.x, pin.y),
      onpointerenter: () => this.look(pin.name),
      onpointerleave: () => this.look(null),
      onfocus: () => {
        this.cursor = pin.name;
        this.look(pin.name);
      },
      onblur: () => this.look(null),
      onclick: () => this.choose(pin.name),
    };
    return s("g", attributes, s("circle", { class: "target", r: Math.max(r + 2, 9) }));
  }

  /** Draws the names that fit. Pins with a role come first, then the largest. */
  drawNames(painted) {
    this.taken = this.covered();
    for (const { pin, r, rise } of painted) {
      this.taken.push({ x: pin.x - r, y: pin.y - rise, w: 2 * r, h: 2 * rise });
    }

    const priority = ({ pin, r }) => (pin.roles.length > 0 ? 100 : 0) + r;
    for (const one of painted.toSorted((a, b) => priority(b) - priority(a))) {
      const spots = this.namesOf(one.pin).flatMap((name) => spotsAround(one, cut(name, 24)));
      const spot = spots.find((candidate) => this.isFree(candidate));
      if (!spot) continue;

      const { text, x, y, width } = spot;
      this.taken.push({ x: x - 2, y: y - 10, w: width + 4, h: 13 });
      this.layers.labels.append(
        s("text", { class: "name", x: x.toFixed(1), y: y.toFixed(1) }, text),
      );
    }
  }

  /** Whether a text with this start of its baseline is within the picture, and covers nothing. */
  isFree({ x, y, width }) {
    const isInside = x > 0 && x + width < this.width && y > 10 && y < this.height;
    const isBeside = (box) => x > box.x + box.w || x + width < box.x;
    const isAboveOrBelow = (box) => y - 9 > box.y + box.h || y + 3 < box.y;
    return isInside && this.taken.every((box) => isBeside(box) || isAboveOrBelow(box));
  }

  element(name) {
    return [...this.layers.pins.children].find((child) => child.dataset.location === name);
  }

  key(event) {
    const direction = ARROW_DIRECTIONS[event.key];
    if (direction) this.moveCursor(direction);
    else if (event.key === "Enter" || event.key === " ") this.choose(this.cursor);
    else return;

    event.preventDefault();
  }

  /** Moves the focus to the nearest pin in a direction, if there is one. */
  moveCursor(direction) {
    const here = this.pins.find((pin) => pin.name === this.cursor);
    const distances = this.pins.map((pin) => distanceToward(direction, here, pin));
    const least = Math.min(...distances);
    if (least === Infinity) return;

    this.element(this.cursor).setAttribute("tabindex", -1);
    this.cursor = this.pins[distances.indexOf(least)].name;
    this.element(this.cursor).setAttribute("tabindex", 0);
    this.element(this.cursor).focus();
  }
}

/** Where the name of a painted pin may start, the best first: right, left, above and below. */
function spotsAround({ pin, r, rise }, text) {
  const width = textWidth(text, NAME_SIZE);
  // The rings of faults and notes lie between a pin and its name.
  const reach = r + 8;
  const gap = rise + 8;

  const starts = [
    { x: pin.x + reach, y: pin.y + 4 },
    { x: pin.x - reach - width, y: pin.y + 4 },
  ];
  for (const shift of [width / 2, reach, width - reach, 0, width]) {
    starts.push({ x: pin.x - shift, y: pin.y - gap });
    starts.push({ x: pin.x - shift, y: pin.y + gap + 7 });
  }
  return starts.map((start) => ({ ...start, text, width }));
}
