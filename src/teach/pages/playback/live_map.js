// Shows on a map which version each replica and cache holds as a recording plays.

import { fill, s } from "../common/dom.js";
import { seconds } from "../common/format.js";
import { GREAT_CIRCLE_STEPS, greatCircle } from "../common/globe.js";
import { NARROW_WIDTH, clamp } from "./drawing.js";
import { WorldMap } from "./map.js";
import { STORE_NAMES, versionName } from "./moments.js";

/** SVG path builders by store kind. Each takes a radius and centers its shape on the origin. */
export const STORE_SHAPES = {
  replica: (r) => `M${-r} ${-r}H${r}V${r}H${-r}Z`,
  upper: (r) => {
    const tip = 1.2 * r;
    const x = 1.04 * r;
    const y = 0.6 * r;
    return `M0 ${-tip}L${x} ${-y}V${y}L0 ${tip}L${-x} ${y}V${-y}Z`;
  },
  edge: (r) => `M0 ${-r}A${r} ${r} 0 1 1 0 ${r}A${r} ${r} 0 1 1 0 ${-r}Z`,
  local: (r) => `M0 ${-r}L${r} 0L0 ${r}L${-r} 0Z`,
};
/** Minimum distance between a flight path and the top of the map. */
const MAP_TOP_MARGIN = 10;
/** If more locations than this have stores, the icons shrink to dots with no version label. */
const MAX_LARGE_PINS = 40;
/** Maps with at most this many pins get extra vertical spacing for labels. */
const MAX_SPACIOUS_PINS = 8;
/** Caps overlap removal, which may never converge on a small map. */
const MAX_SEPARATION_ROUNDS = 200;

/** Returns a font size that fits the `version` string inside an icon with the given radius. */
export function versionFontSize(version, radius) {
  return (radius * Math.min(1, 2.4 / version.length)).toFixed(1);
}

/**
 * Separates two pins along the axis of least overlap, pushing them toward their geographic order.
 * Returns whether they overlapped.
 */
function pushApart(a, b, height) {
  const overlapX = a.reach + b.reach + 4 - Math.abs(b.x - a.x);
  const overlapY = height - Math.abs(b.y - a.y);
  if (overlapX <= 0 || overlapY <= 0) return false;

  const axis = overlapX < overlapY ? "x" : "y";
  const direction = Math.sign(b.truePosition[axis] - a.truePosition[axis]) || 1;
  const push = (Math.min(overlapX, overlapY) / 2 + 0.2) * direction;
  a[axis] -= push;
  b[axis] += push;
  return true;
}

/** Returns a parabolic arc between two pins, flattened as needed to stay on the map. */
function arcBetween(a, b) {
  const room = (a.y + b.y) / 2 - MAP_TOP_MARGIN;
  const rise = Math.max(Math.min(Math.hypot(b.x - a.x, b.y - a.y) * 0.2, room), 0);

  const points = [];
  for (let step = 0; step <= GREAT_CIRCLE_STEPS; step += 1) {
    const fraction = step / GREAT_CIRCLE_STEPS;
    const height = 4 * fraction * (1 - fraction) * rise;
    points.push([a.x + (b.x - a.x) * fraction, a.y + (b.y - a.y) * fraction - height]);
  }
  return points;
}

/** Bows the route from `a` to `b` to the right so that it doesn't overlap the return route. */
function bendRoute(route, a, b) {
  const [startX, startY] = route[0];
  const [endX, endY] = route.at(-1);
  const bend = Math.min(Math.hypot(endX - startX, endY - startY) * 0.07, 14);

  return route.map(([x, y], index) => {
    // Overlap removal may have moved the pins, so shift the route to meet them.
    const fraction = index / (route.length - 1);
    const movedX = x + (a.x - startX) * (1 - fraction) + (b.x - endX) * fraction;
    const movedY = y + (a.y - startY) * (1 - fraction) + (b.y - endY) * fraction;

    const [nextX, nextY] = route[Math.min(index + 1, route.length - 1)];
    const [lastX, lastY] = route[Math.max(index - 1, 0)];
    const dx = nextX - lastX;
    const dy = nextY - lastY;
    const side = (bend * Math.sin(Math.PI * fraction)) / (Math.hypot(dx, dy) || 1);
    return [movedX - dy * side, Math.max(movedY + dx * side, MAP_TOP_MARGIN)];
  });
}

/** Describes a store group's state, as returned by `Replay.held`. */
function describeStoreGroup(group, { look, version, age, expiresIn, copies = 0 }) {
  let name = STORE_NAMES[group.kind];
  if (group.members.length > 1) name = `${copies} of ${group.members.length} ${name}s`;
  if (look === "down" || look === "empty") return `${name}: ${look}`;

  const remark = { outdated: " (outdated)", pending: " (not yet committed)" }[look] ?? "";
  const text = `${name}: ${versionName(version)}${remark}, for ${seconds(age)}`;
  if (expiresIn === Infinity) return text;
  if (expiresIn > 0) return `${text}, expires in ${seconds(expiresIn)}`;
  return `${text}, expired`;
}

export class LiveMap extends WorldMap {
  /** Callback that runs after every redraw. */
  onDrawn = null;

  constructor(host, replay, actions) {
    super(host, replay.pins, {
      label: "Map of the replicas and caches, with their current versions",
      ...actions,
    });
    this.replay = replay;
    this.draw();
  }

  /** Pads the projection vertically on narrow screens to fit notes and displaced pins. */
  projection() {
    const project = super.projection();
    const padding = Math.max(Math.round(Math.min(this.width * 0.72, 330)) - this.ground, 0);
    this.ground += padding;

    return (lon, lat) => {
      const [x, y] = project(lon, lat);
      return [x, y + padding * 0.6];
    };
  }

  draw() {
    // The superclass constructor calls `draw` before `this.replay` is set.
    if (!this.replay) return;
    super.draw();

    this.layers.flights = s("g", { class: "flights", "aria-hidden": "true" });
    this.layers.notes = s("g", { class: "notes", "aria-hidden": "true" });
    this.layers.pins.before(this.layers.flights);
    this.svg.append(this.layers.notes);

    this.flightPaths = new Map();
    this.onDrawn?.();
  }

  /** Positions the pins and spreads out overlaps, saving each `truePosition` for a leader line. */
  locate(project) {
    super.locate(project);

    const withStores = this.pins.filter((pin) => pin.groups.length > 0);
    const isCrowded = withStores.length > MAX_LARGE_PINS;
    if (isCrowded) this.radius = 4;
    else this.radius = this.width < NARROW_WIDTH ? 8 : 11;

    for (const pin of this.pins) {
      pin.truePosition = { x: pin.x, y: pin.y };
      // `reach` is the pin's half-width.
      pin.reach = pin.groups.length === 0 ? 3 : pin.groups.length * (this.radius + 3);
    }
    if (!isCrowded) this.separate();
  }

  separate() {
    const height = this.radius * 2 + (this.pins.length <= MAX_SPACIOUS_PINS ? 26 : 10);
    for (let round = 0; round < MAX_SEPARATION_ROUNDS; round += 1) {
      let hasMoved = false;
      for (const [index, a] of this.pins.entries()) {
        for (const b of this.pins.slice(index + 1)) {
          if (pushApart(a, b, height)) hasMoved = true;
        }
      }

      for (const pin of this.pins) {
        pin.x = clamp(pin.x, pin.reach + 3, this.width - pin.reach - 3);
        pin.y = clamp(pin.y, height / 2 + 2, this.height - height / 2 - 2);
      }
      if (!hasMoved) return;
    }
  }

  pinAt(location) {
    return this.pins.find((pin) => pin.index === location);
  }

  labelsFor(pin) {
    return [pin.city, pin.name];
  }

  paint(pin) {
    return { r: pin.reach, rise: Math.min(pin.reach, this.radius + 3), look: "stores" };
  }

  /** Reserves space for the clock, which overlays the map only in wide layouts (see world.css). */
  covered() {
    return this.width < 704 ? [] : [{ x: 0, y: 0, w: 250, h: 60 }];
  }

  /** Creates a pin's SVG element, with one icon per store group. */
  dot(painted) {
    const { pin } = painted;
    const element = super.dot(painted);
    const target = element.querySelector(".target");
    // An ARIA label would have to repeat the pin's visible text, which is only version numbers.
    pin.title = s("title", {}, this.describe(pin));
    element.replaceChildren(pin.title);

    const dx = pin.truePosition.x - pin.x;
    const dy = pin.truePosition.y - pin.y;
    if (Math.hypot(dx, dy) > this.radius) {
      element.append(s("path", { class: "tether", d: `M0 0L${dx} ${dy}` }));
    }

    if (pin.groups.length === 0) element.append(s("circle", { class: "client", r: 2.5 }));
    pin.fault = s("circle", { class: "fault", r: pin.reach + 4 });
    element.append(pin.fault);

    pin.shapes = pin.groups.map((group, index) => {
      const x = (index - (pin.groups.length - 1) / 2) * (2 * this.radius + 5);
      return this.storeShape(element, group, x);
    });
    element.append(target);
    return element;
  }

  storeShape(element, group, x) {
    const d = STORE_SHAPES[group.kind](this.radius);
    const ringPath = STORE_SHAPES[group.kind](this.radius + 3.5);
    const track = group.kind !== "replica" && s("path", { class: "track", d: ringPath });
    const ring = s("path", { class: "ring", d: ringPath, pathLength: 1 });
    const text = s("text", { class: "version", y: this.radius * 0.36 }, "");
    const body = s("path", { class: "body", d });

    const shape = s("g", { class: "store", transform: `translate(${x} 0)` });
    fill(shape, {}, [track, ring, body, text]);
    element.append(shape);
    return { group, shape, ring, text, drawn: "" };
  }

  /** Updates every store icon and fault ring to its state at time `t`. */
  showStores(t) {
    this.time = t;

    const faulty = new Set(this.replay.activeFaults(t).flatMap((fault) => fault.locations));
    for (const pin of this.pins) {
      pin.fault?.setAttribute("class", faulty.has(pin.index) ? "fault active" : "fault");
      for (const store of pin.shapes ?? []) this.showStore(store, t);
      pin.title?.replaceChildren(this.describe(pin));
    }
  }

  showStore(store, t) {
    const { look, version, left } = this.replay.held(store.group, t);
    store.ring.setAttribute("stroke-dasharray", `${left ?? 0} 1`);

    // Only the TTL ring changes every frame. Skip the other DOM updates when possible.
    const drawn = `${look} ${version}`;
    if (drawn === store.drawn) return;
    store.drawn = drawn;

    const name = look === "down" ? "×" : String(version ?? "");
    store.shape.setAttribute("class", `store ${store.group.kind} ${look}`);
    store.text.textContent = this.radius < 6 ? "" : name;
    store.text.setAttribute("font-size", versionFontSize(name, this.radius));
  }

  /** Describes the current state of a pin's stores, for the caption and for screen readers. */
  describe(pin) {
    if (pin.groups.length === 0) return `${pin.city}; clients only`;

    const t = this.time ?? this.replay.from;
    const parts = pin.groups.map((group) => describeStoreGroup(group, this.replay.held(group, t)));
    return [pin.city, ...parts].join("; ");
  }

  /** Returns the memoized polyline between two locations, or null if either has no pin. */
  flightPath(from, to) {
    const key = `${from} ${to}`;
    if (!this.flightPaths.has(key)) {
      const a = this.pinAt(from);
      const b = this.pinAt(to);
      this.flightPaths.set(key, a && b ? bendRoute(this.route(a, b), a, b) : null);
    }
    return this.flightPaths.get(key);
  }

  /**
   * Returns the great-circle route between two pins. Falls back to a plain arc if a pin has no
   * coordinates or a polar route would run off the top of the map.
   */
  route(a, b) {
    if (a.lat === null || b.lat === null) return arcBetween(a, b);

    const degrees = greatCircle(a, b).flat();
    const points = degrees.map(([lon, lat]) => this.project(lon, lat));
    const leavesMap = points.some(([, y]) => y < MAP_TOP_MARGIN);
    return leavesMap ? arcBetween(a, b) : points;
  }
}
