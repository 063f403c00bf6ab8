// Animates in-flight messages on the map.

import { s } from "../common/dom.js";
import { clamp, translation } from "./drawing.js";
import { STORE_SHAPES, versionFontSize } from "./live_map.js";

/** Icons for messages that carry no value, as SVG paths centered on the origin. */
const MESSAGE_ICONS = {
  request: "M-3.2 0A3.2 3.2 0 1 1 3.2 0A3.2 3.2 0 1 1 -3.2 0Z",
  confirmation: "M-4 0.2L-1 3.2L4.2 -3",
  purge: "M-4 -4L4 4M4 -4L-4 4",
  unknown: "M-2 0A2 2 0 1 1 2 0A2 2 0 1 1 -2 0Z",
};
/** Outlines drawn around the version number when a message carries a value. */
const VALUE_ICONS = {
  answer: STORE_SHAPES.edge(8),
  write: STORE_SHAPES.replica(7.5),
  gossip: STORE_SHAPES.local(10.5),
};
/** Length of the tail behind a message, as a fraction of the flight path. */
const TAIL_FRACTION = 0.22;
/** Fraction of the path that messages skip at each end, where store icons would hide them. */
const PATH_INSET = 0.1;
/** A horizontal jump larger than this means that the path wraps around the map edge. */
const WRAP_DISTANCE = 150;

/** Interpolates the point `fraction` of the way along `path`, weighting all segments equally. */
function pointAt(path, fraction) {
  const exact = clamp(fraction, 0, 1) * (path.length - 1);
  const index = Math.min(Math.floor(exact), path.length - 2);
  const rest = exact - index;

  const [ax, ay] = path[index];
  const [bx, by] = path[index + 1];
  return [ax + (bx - ax) * rest, ay + (by - ay) * rest];
}

/** Returns SVG path data for the section of `path` between the fractions `from` and `to`. */
function subpath(path, from, to) {
  const steps = path.length - 1;
  const inside = path.slice(Math.ceil(from * steps), Math.floor(to * steps) + 1);

  let lines = "";
  let lastX = null;
  for (const [x, y] of [pointAt(path, from), ...inside, pointAt(path, to)]) {
    const jumps = lastX === null || Math.abs(x - lastX) > WRAP_DISTANCE;
    lines += `${jumps ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
    lastX = x;
  }
  return lines;
}

function carriesValue(message) {
  return message.version !== null && message.kind in VALUE_ICONS;
}

/** Creates a message's icon, labeled with the version if the message carries a value. */
function messageIcon(message) {
  if (!carriesValue(message)) {
    const d = MESSAGE_ICONS[message.kind] ?? MESSAGE_ICONS.unknown;
    return [s("path", { class: "sign", d })];
  }

  const size = versionFontSize(String(message.version), 9.5);
  return [
    s("path", { class: "sign", d: VALUE_ICONS[message.kind] }),
    s("text", { class: "version", y: 3.3, "font-size": size }, message.version),
  ];
}

function messageClasses(message, look, selectedRequest) {
  const classes = ["flight", message.kind, carriesValue(message) ? look : "plain"];

  if (message.is_lost) classes.push("lost");
  if (selectedRequest !== null && selectedRequest !== message.request) classes.push("quiet");
  return classes.join(" ");
}

export class Flights {
  /** Creates the view. With `isStill` (reduced motion), messages stay at their path's midpoint. */
  constructor(map, replay, { isStill }) {
    this.map = map;
    this.replay = replay;
    this.isStill = isStill;
    /** Maps each visible message to its path and SVG elements. */
    this.flights = new Map();
  }

  /** Drops the cached elements. Call this after the map redraws. */
  reset() {
    this.flights.clear();
  }

  /** Draws the messages in flight at `t`. A non-null `selectedRequest` dims all other requests. */
  show(t, selectedRequest) {
    const inFlight = new Set(this.replay.inFlight(t));
    for (const [message, flight] of this.flights) {
      if (inFlight.has(message)) continue;
      flight.root.remove();
      this.flights.delete(message);
    }

    for (const message of inFlight) {
      const path = this.map.flightPath(message.from, message.to);
      if (!path) continue;

      const flight = this.flights.get(message) ?? this.add(message, path);
      const look = this.replay.versionState(message.version, t);
      flight.root.setAttribute("class", messageClasses(message, look, selectedRequest));
      this.move(message, flight, t);
    }
  }

  add(message, path) {
    const route = s("path", { class: "way", d: subpath(path, 0, 1) });
    const tail = s("path", { class: "tail" });
    const head = s("g", { class: "head" }, messageIcon(message));
    const root = s("g", {}, route, tail, head);
    this.map.layers.flights.append(root);

    const flight = { path, root, tail, head };
    this.flights.set(message, flight);
    return flight;
  }

  move(message, { path, root, tail, head }, t) {
    let progress = (t - message.start) / (message.end - message.start);
    if (message.is_lost) {
      // A lost message fades out and vanishes at the halfway point.
      root.style.opacity = String(Math.min(2 - 2 * progress, 1));
      progress /= 2;
    }

    const fraction = this.isStill ? 0.5 : PATH_INSET + (1 - 2 * PATH_INSET) * progress;
    tail.setAttribute("d", subpath(path, Math.max(fraction - TAIL_FRACTION, 0), fraction));
    head.setAttribute("transform", translation(...pointAt(path, fraction)));
  }
}
