// Draws locations as labeled pins on a world map.

import { fill, s, textWidth } from "../common/dom.js";
import { cut } from "../common/format.js";
import { equalEarth, landRings } from "../common/globe.js";
import { clamp, onWidth, translation } from "./drawing.js";

/** Row spacing in the grid of locations that have no coordinates. */
const ROW_PITCH = 46;
/** Label font size in pixels. Must match `.world .name` in world.css. */
const PIN_LABEL_SIZE = 11.5;
const ARROW_DIRECTIONS = {
  ArrowRight: { x: 1, y: 0 },
  ArrowLeft: { x: -1, y: 0 },
  ArrowUp: { x: 0, y: -1 },
  ArrowDown: { x: 0, y: 1 },
};

/** Returns the extent of `degrees`, padded to at least `minSpan` and then clamped to ±`limit`. */
function rangeWithMargin(degrees, { minSpan, limit }) {
  if (degrees.length === 0) return [-limit, limit];

  const low = Math.min(...degrees);
  const high = Math.max(...degrees);
  const margin = Math.max((minSpan - (high - low)) / 2, 0.2 * (high - low));
  return [Math.max(low - margin, -limit), Math.min(high + margin, limit)];
}

/** Returns a projected bounding box for `pins`, with enough padding to show part of a continent. */
function boundsAround(pins) {
  const longitudes = pins.map((pin) => pin.lon);
  const latitudes = pins.map((pin) => pin.lat);
  const [west, east] = rangeWithMargin(longitudes, { minSpan: 50, limit: 180 });
  const [south, north] = rangeWithMargin(latitudes, { minSpan: 24, limit: 80 });

  // Meridians curve in this projection, so sample along the edges as well as at the corners.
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

/** Returns SVG path data for all landmasses. */
function landPath(project) {
  const point = ([lon, lat]) => {
    const [x, y] = project(lon, lat);
    return `${x.toFixed(1)} ${y.toFixed(1)}`;
  };
  const rings = landRings().map((ring) => `M${ring.map(point).join("L")}Z`);
  return rings.join("");
}

/**
 * Scores `pin` for arrow-key navigation: the distance along `direction`, plus a penalty for
 * sideways offset. Returns Infinity unless `pin` is ahead of `from`.
 */
function distanceToward(direction, from, pin) {
  const x = pin.x - from.x;
  const y = pin.y - from.y;
  const along = x * direction.x + y * direction.y;
  const across = Math.abs(x * direction.y) + Math.abs(y * direction.x);
  return along > 0.5 ? along + 2.5 * across : Infinity;
}

/**
 * Base class that handles projection, label placement, and keyboard focus. Subclasses draw the pins
 * and override:
 *
 * - `paint(pin)`: returns the half-width `r`, the half-height `rise`, and the CSS class `look`.
 * - `labelsFor(pin)`: returns candidate labels.
 * - `covered()`: returns areas to keep free of labels.
 */
export class WorldMap {
  /** SVG dimensions. `ground` is the height of the geographic area alone. */
  width = 0;
  height = 0;
  ground = 0;
  /** Bounding boxes already occupied by pins, labels, and overlays. */
  taken = [];

  /**
   * Mounts the map in `host`. Activating a pin (click, Enter, or Space) calls `choose(name)`.
   * Hovering or focusing a pin calls `look(name)`, and leaving it calls `look(null)`.
   */
  constructor(host, pins, { label, choose, look }) {
    this.pins = pins;
    this.choose = choose;
    this.look = look;
    this.located = pins.filter((pin) => pin.lat !== null);
    this.unlocated = pins.filter((pin) => pin.lat === null);
    /** Name of the only pin in the tab order (roving tabindex). */
    this.cursor = pins[0]?.name ?? null;

    this.svg = s("svg", { class: "map", role: "group", "aria-label": label });
    this.svg.addEventListener("keydown", (event) => this.key(event));
    host.append(this.svg);

    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
  }

  /** @abstract @returns {any} The pin's size and CSS class. */
  paint(_pin) {}

  /** @abstract @returns {any} Candidate labels for the pin, in order of preference. */
  labelsFor(_pin) {}

  /** Returns the bounding boxes that labels must avoid. */
  covered() {
    return [];
  }

  /** Sets the map height, `ground`, and returns a function from (lon, lat) to SVG coordinates. */
  projection() {
    const bounds = boundsAround(this.located);
    const ratio = clamp(bounds.height / bounds.width, 0.42, 0.62);
    // Cap the height to keep the controls below the map in the viewport.
    const maxHeight = Math.max(0.42 * innerHeight, 300);
    this.ground = Math.round(Math.min(this.width * ratio, maxHeight));

    const scale = Math.min(this.width / bounds.width, this.ground / bounds.height);
    const marginX = (this.width - scale * bounds.width) / 2;
    const marginY = (this.ground - scale * bounds.height) / 2;
    return (lon, lat) => {
      const [x, y] = equalEarth(lon, lat);
      return [marginX + (x - bounds.left) * scale, marginY + (bounds.top - y) * scale];
    };
  }

  /** Sets every pin's `x` and `y`, and the total SVG height. */
  locate(project) {
    for (const pin of this.located) [pin.x, pin.y] = project(pin.lon, pin.lat);

    this.height = this.ground;
    if (this.located.length === 0) this.locateOnEllipse();
    else if (this.unlocated.length > 0) this.locateBelowLand();
  }

  locateBelowLand() {
    const count = this.unlocated.length;
    const pitch = count > 40 ? 30 : 90;
    const columns = Math.max(Math.min(Math.floor(this.width / pitch), count), 1);

    for (const [index, pin] of this.unlocated.entries()) {
      pin.x = (((index % columns) + 0.5) / columns) * this.width;
      pin.y = this.ground + 34 + Math.floor(index / columns) * ROW_PITCH;
    }
    this.height += Math.ceil(count / columns) * ROW_PITCH + 18;
  }

  locateOnEllipse() {
    const radius = Math.min(this.width, this.height) / 2 - 40;
    for (const [index, pin] of this.unlocated.entries()) {
      const angle = (index / this.unlocated.length) * 2 * Math.PI - Math.PI;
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

    // A nested <svg> clips the land to the map bounds.
    const d = this.located.length > 0 ? landPath(this.project) : "";
    this.svg.replaceChildren(s("svg", { width, height: ground }, s("path", { class: "land", d })));
    if (height > ground) {
      this.svg.append(s("path", { class: "divider", d: `M0 ${ground + 6}H${width}` }));
    }

    this.layers = { pins: s("g"), labels: s("g", { class: "names", "aria-hidden": "true" }) };
    this.svg.append(this.layers.pins, this.layers.labels);
    this.drawPins();
  }

  /** Draws pins largest first to keep small ones visible. Pins with roles go on top. */
  drawPins() {
    const markers = this.pins.map((pin) => ({ pin, ...this.paint(pin) }));
    markers.sort((a, b) => a.pin.roles.length - b.pin.roles.length || b.r - a.r);

    this.layers.pins.replaceChildren(...markers.map((marker) => this.dot(marker)));
    this.drawNames(markers);
  }

  /** Creates a pin element that contains only a hit target. Subclasses add the visible shapes. */
  dot({ pin, r, look }) {
    const attributes = {
      class: `pin ${look}`,
      "data-location": pin.name,
      role: "button",
      tabindex: pin.name === this.cursor ? 0 : -1,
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

  /** Places labels greedily, skipping any that don't fit. Orders pins by role, then by size. */
  drawNames(markers) {
    this.taken = this.covered();
    for (const { pin, r, rise } of markers) {
      this.taken.push({ x: pin.x - r, y: pin.y - rise, w: 2 * r, h: 2 * rise });
    }

    const priority = ({ pin, r }) => (pin.roles.length > 0 ? 100 : 0) + r;
    for (const marker of markers.toSorted((a, b) => priority(b) - priority(a))) {
      const spots = this.labelsFor(marker.pin).flatMap((name) =>
        labelCandidates(marker, cut(name, 24)),
      );
      const spot = spots.find((candidate) => this.isFree(candidate));
      if (!spot) continue;

      const { text, x, y, width } = spot;
      this.taken.push({ x: x - 2, y: y - 10, w: width + 4, h: 13 });
      this.layers.labels.append(
        s("text", { class: "name", x: x.toFixed(1), y: y.toFixed(1) }, text),
      );
    }
  }

  /** Checks that a label whose baseline starts at (x, y) is in bounds and overlaps nothing. */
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

  /** Focuses the nearest pin in `direction`, if any. */
  moveCursor(direction) {
    const current = this.pins.find((pin) => pin.name === this.cursor);
    const distances = this.pins.map((pin) => distanceToward(direction, current, pin));
    const minDistance = Math.min(...distances);
    if (minDistance === Infinity) return;

    this.element(this.cursor).setAttribute("tabindex", -1);
    this.cursor = this.pins[distances.indexOf(minDistance)].name;
    this.element(this.cursor).setAttribute("tabindex", 0);
    this.element(this.cursor).focus();
  }
}

/** Returns candidate label positions in order of preference: right, left, then above or below. */
function labelCandidates({ pin, r, rise }, text) {
  const width = textWidth(text, PIN_LABEL_SIZE);
  // Leave room between the pin and its label for the fault ring and note ripple.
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
