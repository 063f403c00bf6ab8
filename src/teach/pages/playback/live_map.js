// The map of a recording: replicas and caches with their current versions.

import { fill, s } from "../common/dom.js";
import { seconds } from "../common/format.js";
import { GREAT_CIRCLE_STEPS, greatCircle } from "../common/globe.js";
import { NARROW_WIDTH, clamp } from "./drawing.js";
import { WorldMap } from "./map.js";
import { STORE_NAMES, versionName } from "./moments.js";

/** The outlines of stores, around the origin. */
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
/** Messages keep this distance from the upper edge of the map. */
const MAP_EDGE = 10;
/** With more locations, stores are drawn as small dots without versions. */
const MOST_LARGE_PINS = 40;
/** Up to this many pins leave room for a name between them. */
const MOST_SPACIOUS_PINS = 8;
/** On a small map, pins may never all fit. */
const MOST_SEPARATION_ROUNDS = 200;

/** The text size at which a version fits into a shape. */
export function fittedSize(version, radius) {
  return (radius * Math.min(1, 2.4 / version.length)).toFixed(1);
}

/**
 * Moves two pins apart by the shortest way, in their true order. Returns whether they overlapped.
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

/** An arc between two pins that stays on the map. */
function arcBetween(a, b) {
  const room = (a.y + b.y) / 2 - MAP_EDGE;
  const rise = Math.max(Math.min(Math.hypot(b.x - a.x, b.y - a.y) * 0.2, room), 0);

  const points = [];
  for (let step = 0; step <= GREAT_CIRCLE_STEPS; step += 1) {
    const share = step / GREAT_CIRCLE_STEPS;
    const height = 4 * share * (1 - share) * rise;
    points.push([a.x + (b.x - a.x) * share, a.y + (b.y - a.y) * share - height]);
  }
  return points;
}

/** Bends a way from `a` to `b` to the right, so that both directions are visible. */
function bentWay(way, a, b) {
  const [startX, startY] = way[0];
  const [endX, endY] = way.at(-1);
  const bend = Math.min(Math.hypot(endX - startX, endY - startY) * 0.07, 14);

  return way.map(([x, y], index) => {
    // The ends follow pins that were moved apart.
    const share = index / (way.length - 1);
    const movedX = x + (a.x - startX) * (1 - share) + (b.x - endX) * share;
    const movedY = y + (a.y - startY) * (1 - share) + (b.y - endY) * share;

    const [nextX, nextY] = way[Math.min(index + 1, way.length - 1)];
    const [lastX, lastY] = way[Math.max(index - 1, 0)];
    const dx = nextX - lastX;
    const dy = nextY - lastY;
    const side = (bend * Math.sin(Math.PI * share)) / (Math.hypot(dx, dy) || 1);
    return [movedX - dy * side, Math.max(movedY + dx * side, MAP_EDGE)];
  });
}

/** What a group of stores holds, in words. */
function heldText(group, { look, version, age, expiresIn, copies = 0 }) {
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
  /** Called after each drawing. */
  onDrawn = null;

  constructor(host, replay, actions) {
    super(host, replay.pins, {
      label: "Map of the replicas and caches, with their current versions",
      ...actions,
    });
    this.replay = replay;
    this.draw();
  }

  /** On narrow screens, the sea gets more room, for notes and for pins that are moved apart. */
  projection() {
    const project = super.projection();
    const added = Math.max(Math.round(Math.min(this.width * 0.72, 330)) - this.ground, 0);
    this.ground += added;

    return (lon, lat) => {
      const [x, y] = project(lon, lat);
      return [x, y + added * 0.6];
    };
  }

  draw() {
    // The constructor of the parent class draws before the recording is known.
    if (!this.replay) return;
    super.draw();

    this.layers.flights = s("g", { class: "flights", "aria-hidden": "true" });
    this.layers.notes = s("g", { class: "notes", "aria-hidden": "true" });
    this.layers.pins.before(this.layers.flights);
    this.svg.append(this.layers.notes);

    this.flightPaths = new Map();
    this.onDrawn?.();
  }

  /**
   * Pins must not overlap, so they are moved apart. Lines connect them with their true positions.
   */
  locate(project) {
    super.locate(project);

    const withStores = this.pins.filter((pin) => pin.groups.length > 0);
    const isCrowded = withStores.length > MOST_LARGE_PINS;
    if (isCrowded) this.radius = 4;
    else this.radius = this.width < NARROW_WIDTH ? 8 : 11;

    for (const pin of this.pins) {
      pin.truePosition = { x: pin.x, y: pin.y };
      // Half the width of the pin.
      pin.reach = pin.groups.length === 0 ? 3 : pin.groups.length * (this.radius + 3);
    }
    if (!isCrowded) this.separate();
  }

  separate() {
    const height = this.radius * 2 + (this.pins.length <= MOST_SPACIOUS_PINS ? 26 : 10);
    for (let round = 0; round < MOST_SEPARATION_ROUNDS; round += 1) {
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

  pinOf(location) {
    return this.pins.find((pin) => pin.index === location);
  }

  namesOf(pin) {
    return [pin.city, pin.name];
  }

  paint(pin) {
    return { r: pin.reach, rise: Math.min(pin.reach, this.radius + 3), look: "stores" };
  }

  /** The clock lies on wide maps, and above narrow ones (world.css). */
  covered() {
    return this.width < 704 ? [] : [{ x: 0, y: 0, w: 250, h: 60 }];
  }

  /** The element of a pin, with one shape for each of its groups of stores. */
  dot(painted) {
    const { pin } = painted;
    const element = super.dot({ ...painted, label: this.describe(pin) });
    const target = element.querySelector(".target");
    element.replaceChildren();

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
    pin.element = element;
    return element;
  }

  storeShape(element, group, x) {
    const d = STORE_SHAPES[group.kind](this.radius);
    const around = STORE_SHAPES[group.kind](this.radius + 3.5);
    const track = group.kind !== "replica" && s("path", { class: "track", d: around });
    const ring = s("path", { class: "ring", d: around, pathLength: 1 });
    const text = s("text", { class: "version", y: this.radius * 0.36 }, "");
    const body = s("path", { class: "body", d });

    const shape = s("g", { class: "store", transform: `translate(${x} 0)` });
    fill(shape, {}, [track, ring, body, text]);
    element.append(shape);
    return { group, shape, ring, text, drawn: "" };
  }

  /** Shows what all stores hold. */
  showStores(t) {
    this.time = t;

    const faulty = new Set(this.replay.activeFaults(t).flatMap((fault) => fault.locations));
    for (const pin of this.pins) {
      pin.fault?.setAttribute("class", faulty.has(pin.index) ? "fault active" : "fault");
      for (const store of pin.shapes ?? []) this.showStore(store, t);
      pin.element?.setAttribute("aria-label", this.describe(pin));
    }
  }

  showStore(store, t) {
    const { look, version, left } = this.replay.held(store.group, t);
    store.ring.setAttribute("stroke-dasharray", `${left ?? 0} 1`);

    // Only the ring changes with each frame.
    const drawn = `${look} ${version}`;
    if (drawn === store.drawn) return;
    store.drawn = drawn;

    const name = look === "down" ? "×" : String(version ?? "");
    store.shape.setAttribute("class", `store ${store.group.kind} ${look}`);
    store.text.textContent = this.radius < 6 ? "" : name;
    store.text.setAttribute("font-size", fittedSize(name, this.radius));
  }

  /** What the stores of a pin hold, in words. */
  describe(pin) {
    if (pin.groups.length === 0) return `${pin.city}; clients only`;

    const t = this.time ?? this.replay.from;
    const parts = pin.groups.map((group) => heldText(group, this.replay.held(group, t)));
    return [pin.city, ...parts].join("; ");
  }

  /** The points of the way from one location to another; null if the map lacks one of them. */
  flightPath(from, to) {
    const name = `${from} ${to}`;
    if (!this.flightPaths.has(name)) {
      const a = this.pinOf(from);
      const b = this.pinOf(to);
      this.flightPaths.set(name, a && b ? bentWay(this.way(a, b), a, b) : null);
    }
    return this.flightPaths.get(name);
  }

  /** The great circle between two pins, unless it leaves the map near a pole. */
  way(a, b) {
    if (a.lat === null || b.lat === null) return arcBetween(a, b);

    const degrees = greatCircle(a, b).flat();
    const points = degrees.map(([lon, lat]) => this.project(lon, lat));
    const leavesMap = points.some(([, y]) => y < MAP_EDGE);
    return leavesMap ? arcBetween(a, b) : points;
  }
}
