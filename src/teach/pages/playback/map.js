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

/** The projected bounds of a region that has these places, and at least a part of a continent. */
function boundsAround(places) {
  const longitudes = places.map((place) => place.lon);
  const latitudes = places.map((place) => place.lat);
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

/** How far a place is in a direction. Distance across it counts more; Infinity if it is behind. */
function distanceToward(direction, from, place) {
  const x = place.x - from.x;
  const y = place.y - from.y;
  const along = x * direction.x + y * direction.y;
  const across = Math.abs(x * direction.y) + Math.abs(y * direction.x);
  return along > 0.5 ? along + 2.5 * across : Infinity;
}

/**
 * A subclass draws the places. It defines:
 *
 * - `paint(place)`: half the width `r` and half the height `rise` of a place, and its class `look`;
 * - `namesOf(place)`: its names, the preferred one first;
 * - `covered()`: the boxes in which no name may stand.
 */
export class WorldMap {
  /** The size of the picture, and the height of its part with the land. */
  width = 0;
  height = 0;
  ground = 0;
  /** The boxes of places and names. */
  taken = [];

  /**
   * Calls `choose(name)` on a click or Enter, and `look(name or null)` when the pointer or the
   * focus moves.
   */
  constructor(host, places, { label, choose, look }) {
    this.places = places;
    this.choose = choose;
    this.look = look;
    this.located = places.filter((place) => place.lat !== null);
    this.unlocated = places.filter((place) => place.lat === null);
    /** The name of the one place that Tab reaches. */
    this.cursor = places[0]?.name ?? null;

    this.svg = s("svg", { class: "map", role: "group", "aria-label": label });
    this.svg.addEventListener("keydown", (event) => this.key(event));
    host.append(this.svg);

    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
  }

  /** @abstract @returns {any} The drawing of a place. */
  paint(_place) {}

  /** @abstract @returns {any} The names that a place can be labeled with, the best first. */
  namesOf(_place) {}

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

  /** Gives each place its `x` and `y`. */
  locate(project) {
    for (const place of this.located) [place.x, place.y] = project(place.lon, place.lat);

    this.height = this.ground;
    if (this.located.length === 0) this.locateOnEllipse();
    else if (this.unlocated.length > 0) this.locateBelowLand();
  }

  locateBelowLand() {
    const count = this.unlocated.length;
    const pitch = count > 40 ? 30 : 90;
    const inRow = Math.max(Math.min(Math.floor(this.width / pitch), count), 1);

    for (const [at, place] of this.unlocated.entries()) {
      place.x = (((at % inRow) + 0.5) / inRow) * this.width;
      place.y = this.ground + 34 + Math.floor(at / inRow) * ROW_PITCH;
    }
    this.height += Math.ceil(count / inRow) * ROW_PITCH + 18;
  }

  locateOnEllipse() {
    const radius = Math.min(this.width, this.height) / 2 - 40;
    for (const [at, place] of this.unlocated.entries()) {
      const angle = (at / this.unlocated.length) * 2 * Math.PI - Math.PI;
      place.x = this.width / 2 + radius * 1.6 * Math.cos(angle);
      place.y = this.height / 2 + radius * Math.sin(angle);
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

    this.layers = { places: s("g"), labels: s("g", { class: "names", "aria-hidden": "true" }) };
    this.svg.append(this.layers.places, this.layers.labels);
    this.drawPlaces();
  }

  /** Draws large places first, so that small ones are on top; those with a role come last. */
  drawPlaces() {
    const painted = this.places.map((place) => ({ place, ...this.paint(place) }));
    painted.sort((a, b) => a.place.roles.length - b.place.roles.length || b.r - a.r);

    this.layers.places.replaceChildren(...painted.map((one) => this.dot(one)));
    this.drawNames(painted);
  }

  /** The element of a place, with only the area that reacts to the pointer. */
  dot({ place, r, look, label }) {
    const attributes = {
      class: `place ${look}`,
      "data-location": place.name,
      role: "button",
      tabindex: place.name === this.cursor ? 0 : -1,
      "aria-label": label,
      transform: translation(place.x, place.y),
      onpointerenter: () => this.look(place.name),
      onpointerleave: () => this.look(null),
      onfocus: () => {
        this.cursor = place.name;
        this.look(place.name);
      },
      onblur: () => this.look(null),
      onclick: () => this.choose(place.name),
    };
    return s("g", attributes, s("circle", { class: "target", r: Math.max(r + 2, 9) }));
  }

  /** Draws the names that fit. Places with a role come first, then the largest. */
  drawNames(painted) {
    this.taken = this.covered();
    for (const { place, r, rise } of painted) {
      this.taken.push({ x: place.x - r, y: place.y - rise, w: 2 * r, h: 2 * rise });
    }

    const priority = ({ place, r }) => (place.roles.length > 0 ? 100 : 0) + r;
    for (const one of painted.toSorted((a, b) => priority(b) - priority(a))) {
      const spots = this.namesOf(one.place).flatMap((name) => spotsAround(one, cut(name, 24)));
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
    return [...this.layers.places.children].find((child) => child.dataset.location === name);
  }

  key(event) {
    const direction = ARROW_DIRECTIONS[event.key];
    if (direction) this.moveCursor(direction);
    else if (event.key === "Enter" || event.key === " ") this.choose(this.cursor);
    else return;

    event.preventDefault();
  }

  /** Moves the focus to the nearest place in a direction, if there is one. */
  moveCursor(direction) {
    const here = this.places.find((place) => place.name === this.cursor);
    const distances = this.places.map((place) => distanceToward(direction, here, place));
    const least = Math.min(...distances);
    if (least === Infinity) return;

    this.element(this.cursor).setAttribute("tabindex", -1);
    this.cursor = this.places[distances.indexOf(least)].name;
    this.element(this.cursor).setAttribute("tabindex", 0);
    this.element(this.cursor).focus();
  }
}

/** Where the name of a painted place may start, the best first: right, left, above and below. */
function spotsAround({ place, r, rise }, text) {
  const width = textWidth(text, NAME_SIZE);
  // The rings of faults and notes lie between a place and its name.
  const reach = r + 8;
  const gap = rise + 8;

  const starts = [
    { x: place.x + reach, y: place.y + 4 },
    { x: place.x - reach - width, y: place.y + 4 },
  ];
  for (const shift of [width / 2, reach, width - reach, 0, width]) {
    starts.push({ x: place.x - shift, y: place.y - gap });
    starts.push({ x: place.x - shift, y: place.y + gap + 7 });
  }
  return starts.map((start) => ({ ...start, text, width }));
}
