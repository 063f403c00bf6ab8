// Shows client reads and writes as short-lived notes on the map, such as "reads old v3".

import { s, textWidth } from "../common/dom.js";
import { NARROW_WIDTH, clamp, translation } from "./drawing.js";
import { countAt } from "./replay.js";

/** Typical note size, including margin. */
const NOTE_SIZE = { w: 100, h: 24 };
/** Note lifetimes by event type, in playback seconds. */
const NOTE_SECONDS = { stale: 3.2, anomaly: 3.2, overwrite: 3.2, write: 2, fresh: 1, failed: 2 };

function noteText({ operation, look }) {
  const value = operation.version === null ? "" : `v${operation.version}`;
  const texts = {
    fresh: `reads ${value}`,
    stale: `reads old ${value}`,
    anomaly: `back to ${value}`,
    overwrite: `v${operation.overwritten?.version} is lost`,
    write: `writes ${value}`,
    failed: `${operation.kind} fails`,
  };
  return texts[look];
}

/** Sums the overlap area between `box` and each box in `others`. */
function overlapArea(box, others) {
  let area = 0;
  for (const other of others) {
    const width = Math.min(box.x + box.w, other.x + other.w) - Math.max(box.x, other.x);
    const height = Math.min(box.y + box.h, other.y + other.h) - Math.max(box.y, other.y);
    if (width > 0 && height > 0) area += width * height;
  }
  return area;
}

function boxCenter(box) {
  return { x: box.x + box.w / 2, y: box.y + box.h / 2 };
}

/** Returns candidate boxes for a pin's notes, clamped to the map. */
function noteBoxes(map, pin) {
  const { w, h } = NOTE_SIZE;
  const rise = map.radius + 18;
  const stepX = (pin.reach + w / 2 + 2) / 2;

  const boxes = [];
  for (const dy of [-rise, rise, 0, -rise - 18, rise + 18, -rise - 36]) {
    for (const steps of [0, 1, -1, 2, -2]) {
      const x = clamp(pin.x + steps * stepX - w / 2, 0, map.width - w);
      const y = clamp(pin.y + dy - h / 2, 0, map.height - h);
      boxes.push({ x, y, w, h });
    }
  }
  return boxes;
}

/**
 * Picks a note box close to `pin` that avoids labels, stores, and the clock. Overlapping another
 * note carries a smaller penalty because two notes are rarely visible at once.
 */
function bestNoteBox(map, pin, otherNotes) {
  let best = null;
  for (const box of noteBoxes(map, pin)) {
    const center = boxCenter(box);
    const distance = Math.hypot(center.x - pin.x, center.y - pin.y);
    const cost = 10 * overlapArea(box, map.taken) + overlapArea(box, otherNotes) / 5 + distance;
    if (!best || cost < best.cost) best = { box, cost };
  }
  return best.box;
}

/** Assigns each pin a note position greedily, starting with the pin with the most stale reads. */
function noteCenters(map, replay) {
  const staleReads = (pin) => countAt(replay.stale, pin.index);

  const centers = new Map();
  const reserved = [];
  for (const pin of map.pins.toSorted((a, b) => staleReads(b) - staleReads(a))) {
    const box = bestNoteBox(map, pin, reserved);
    if (staleReads(pin) > 0) reserved.push(box);
    centers.set(pin, boxCenter(box));
  }
  return centers;
}

export class Notes {
  /** Creates the view. `isStill` disables ripples. Clicking a stale read calls `choose(read)`. */
  constructor(map, replay, moments, { isStill, choose }) {
    this.map = map;
    this.replay = replay;
    this.isStill = isStill;
    this.choose = choose;
    this.moments = moments.filter((moment) => moment.operation && moment.look in NOTE_SECONDS);
    this.reset();
  }

  /** Drops the cached elements and positions. Call this after the map redraws. */
  reset() {
    /** Visible notes, keyed by location. */
    this.notes = new Map();
    this.centers = null;
  }

  /** Adds, fades, and removes notes to match playback time `played`, in seconds. */
  show(played) {
    const latest = this.latest(played);
    for (const [location, note] of this.notes) {
      if (latest.get(location)?.moment === note.moment) continue;
      note.root.remove();
      this.notes.delete(location);
    }

    for (const [location, { moment, age }] of latest) {
      if (!this.notes.has(location)) this.notes.set(location, this.draw(moment));
      this.fade(this.notes.get(location), age / NOTE_SECONDS[moment.look]);
    }
  }

  /** Maps each location to the `moment` it should display and that moment's `age`. */
  latest(played) {
    const latest = new Map();
    for (const moment of this.moments) {
      const age = played - moment.played;
      if (age < 0) break;
      if (age > NOTE_SECONDS[moment.look]) continue;

      // Omit fresh reads on narrow maps to leave room for writes and problems.
      if (moment.look === "fresh" && this.map.width < NARROW_WIDTH) continue;

      // Give the user time to see a problem note before a fresh read replaces it.
      const { location } = moment.operation;
      const other = latest.get(location);
      const isBad = ["stale", "anomaly", "overwrite"].includes(other?.moment.look);
      if (isBad && moment.look === "fresh" && other.age < NOTE_SECONDS.fresh) continue;

      latest.set(location, { moment, age });
    }
    return latest;
  }

  draw(moment) {
    const { operation, look } = moment;
    const pin = this.map.pinAt(operation.location);
    const text = noteText(moment);
    const width = textWidth(text, 12, true) + 16;

    this.centers ??= noteCenters(this.map, this.replay);
    const center = this.centers.get(pin);
    const x = clamp(center.x, width / 2 + 3, this.map.width - width / 2 - 3);

    const frame = s("rect", { x: -width / 2, y: -11, width, height: 22, rx: 11 });
    const textElement = s("text", { y: 4.2 }, text);
    const label = s(
      "g",
      { class: "label", transform: translation(x, center.y) },
      frame,
      textElement,
    );
    if (look === "stale") label.addEventListener("click", () => this.choose(operation));

    const ripple = s("circle", { class: "ripple", cx: pin.x, cy: pin.y, r: 0 });
    const root = s("g", { class: `note ${look}` }, ripple, this.stem(pin, x, center.y), label);
    this.map.layers.notes.append(root);
    return { root, ripple, moment, reach: pin.reach };
  }

  /** Creates a leader line from the pin's edge to (x, y). Returns null if that's inside the pin. */
  stem(pin, x, y) {
    const hiddenFraction = (this.map.radius + 3) / Math.hypot(x - pin.x, y - pin.y);
    if (hiddenFraction >= 1) return null;

    const fromX = pin.x + (x - pin.x) * hiddenFraction;
    const fromY = pin.y + (y - pin.y) * hiddenFraction;
    return s("path", { class: "stem", d: `M${fromX} ${fromY}L${x} ${y}` });
  }

  /** Expands a note's ripple, then fades the note out, as `progress` goes from 0 to 1. */
  fade({ root, ripple, reach, moment }, progress) {
    root.style.opacity = String(Math.min((1 - progress) * 4, 1));
    if (this.isStill || moment.look === "fresh") return;

    const rippleProgress = Math.min(progress * 2.5, 1);
    const eased = 1 - (1 - rippleProgress) ** 2;
    ripple.setAttribute("r", (reach + 4 + 34 * eased).toFixed(1));
    ripple.style.opacity = String(1 - rippleProgress);
  }
}
