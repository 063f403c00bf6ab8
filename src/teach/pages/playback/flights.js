// Messages on their way across the map.

import { s } from "../common/dom.js";
import { clamp, translation } from "./drawing.js";
import { STORE_SHAPES, fittedSize } from "./live_map.js";

/** Signs of messages without a value, around the origin. */
const MESSAGE_SIGNS = {
  request: "M-3.2 0A3.2 3.2 0 1 1 3.2 0A3.2 3.2 0 1 1 -3.2 0Z",
  confirmation: "M-4 0.2L-1 3.2L4.2 -3",
  purge: "M-4 -4L4 4M4 -4L-4 4",
  unknown: "M-2 0A2 2 0 1 1 2 0A2 2 0 1 1 -2 0Z",
};
/** The outlines of messages with a value. */
const VALUE_SIGNS = {
  answer: STORE_SHAPES.edge(8),
  write: STORE_SHAPES.replica(7.5),
  gossip: STORE_SHAPES.local(10.5),
};
/** The length of a message's tail, as a share of its way. */
const TAIL = 0.22;
/** Stores cover this share of a way at each end, so messages skip it. */
const SHARE_BELOW_STORES = 0.1;
/** A longer step leaves the map on one side and returns on the other. */
const LONGEST_STEP = 150;

/** The position on a path after a share of its points. */
function pointAt(path, share) {
  const exact = clamp(share, 0, 1) * (path.length - 1);
  const index = Math.min(Math.floor(exact), path.length - 2);
  const rest = exact - index;

  const [ax, ay] = path[index];
  const [bx, by] = path[index + 1];
  return [ax + (bx - ax) * rest, ay + (by - ay) * rest];
}

/** The part of a path between two shares, as SVG lines. */
function partOf(path, from, to) {
  const steps = path.length - 1;
  const inside = path.slice(Math.ceil(from * steps), Math.floor(to * steps) + 1);

  let lines = "";
  let lastX = null;
  for (const [x, y] of [pointAt(path, from), ...inside, pointAt(path, to)]) {
    const jumps = lastX === null || Math.abs(x - lastX) > LONGEST_STEP;
    lines += `${jumps ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
    lastX = x;
  }
  return lines;
}

function carriesValue(message) {
  return message.version !== null && message.kind in VALUE_SIGNS;
}

/** The sign of a message, with the version that it carries. */
function messageSign(message) {
  if (!carriesValue(message)) {
    const d = MESSAGE_SIGNS[message.kind] ?? MESSAGE_SIGNS.unknown;
    return [s("path", { class: "sign", d })];
  }

  const size = fittedSize(String(message.version), 9.5);
  return [
    s("path", { class: "sign", d: VALUE_SIGNS[message.kind] }),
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
  /** `isStill` draws messages in the middle of their way. */
  constructor(map, replay, { isStill }) {
    this.map = map;
    this.replay = replay;
    this.isStill = isStill;
    /** The path and the elements of each message on the map. */
    this.flights = new Map();
  }

  /** Forgets all elements, after the map was drawn again. */
  reset() {
    this.flights.clear();
  }

  /** Unless `selectedRequest` is null, the messages of other requests are pale. */
  show(t, selectedRequest) {
    const underWay = new Set(this.replay.underWay(t));
    for (const [message, flight] of this.flights) {
      if (underWay.has(message)) continue;
      flight.root.remove();
      this.flights.delete(message);
    }

    for (const message of underWay) {
      const path = this.map.flightPath(message.from, message.to);
      if (!path) continue;

      const flight = this.flights.get(message) ?? this.add(message, path);
      const look = this.replay.lookOf(message.version, t);
      flight.root.setAttribute("class", messageClasses(message, look, selectedRequest));
      this.move(message, flight, t);
    }
  }

  add(message, path) {
    const way = s("path", { class: "way", d: partOf(path, 0, 1) });
    const tail = s("path", { class: "tail" });
    const head = s("g", { class: "head" }, messageSign(message));
    const root = s("g", {}, way, tail, head);
    this.map.layers.flights.append(root);

    const flight = { path, root, tail, head };
    this.flights.set(message, flight);
    return flight;
  }

  move(message, { path, root, tail, head }, t) {
    let progress = (t - message.start) / (message.end - message.start);
    if (message.is_lost) {
      // It gets only half the way, and fades.
      root.style.opacity = String(Math.min(2 - 2 * progress, 1));
      progress /= 2;
    }

    const share = this.isStill ? 0.5 : SHARE_BELOW_STORES + (1 - 2 * SHARE_BELOW_STORES) * progress;
    tail.setAttribute("d", partOf(path, Math.max(share - TAIL, 0), share));
    head.setAttribute("transform", translation(...pointAt(path, share)));
  }
}
