// Notes near the pins where clients read and write, such as "reads old v3".

import { s, textWidth } from "../common/dom.js";
import { NARROW_WIDTH, clamp, translation } from "./drawing.js";
import { countAt } from "./replay.js";

/** The size of a usual note, with a margin. */
const NOTE_SIZE = { w: 100, h: 24 };
/** How long a note stays, in seconds of playback. */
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

/** The area of other boxes that a box covers. */
function coveredArea(box, others) {
  let area = 0;
  for (const other of others) {
    const width = Math.min(box.x + box.w, other.x + other.w) - Math.max(box.x, other.x);
    const height = Math.min(box.y + box.h, other.y + other.h) - Math.max(box.y, other.y);
    if (width > 0 && height > 0) area += width * height;
  }
  return area;
}

function centerOf(box) {
  return { x: box.x + box.w / 2, y: box.y + box.h / 2 };
}

/** The boxes on the map in which the notes of a pin may stand. */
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
 * A box near a pin. It should not cover names, stores or the clock. Other notes matter less,
 * because they are seldom shown at the same time.
 */
function bestNoteBox(map, pin, otherNotes) {
  let best = null;
  for (const box of noteBoxes(map, pin)) {
    const center = centerOf(box);
    const distance = Math.hypot(center.x - pin.x, center.y - pin.y);
    const cost = 10 * coveredArea(box, map.taken) + coveredArea(box, otherNotes) / 5 + distance;
    if (!best || cost < best.cost) best = { box, cost };
  }
  return best.box;
}

/** The center of the notes of each pin. The pins with most stale reads choose first. */
function noteCenters(map, replay) {
  const staleReads = (pin) => countAt(replay.stale, pin.index);

  const centers = new Map();
  const reserved = [];
  for (const pin of map.pins.toSorted((a, b) => staleReads(b) - staleReads(a))) {
    const box = bestNoteBox(map, pin, reserved);
    if (staleReads(pin) > 0) reserved.push(box);
    centers.set(pin, centerOf(box));
  }
  return centers;
}

export class Notes {
  /** `isStill` leaves out ripples. Calls `choose(read)` on a click on the note of a stale read. */
  constructor(map, replay, moments, { isStill, choose }) {
    this.map = map;
    this.replay = replay;
    this.isStill = isStill;
    this.choose = choose;
    this.moments = moments.filter((moment) => moment.operation && moment.look in NOTE_SECONDS);
    this.reset();
  }

  /** Forgets all elements and positions, after the map was drawn again. */
  reset() {
    /** By location. */
    this.notes = new Map();
    this.centers = null;
  }

  /** Shows the latest operations after `played` seconds of playback. */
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

  /** The `moment` that each location shows, and its `age`. */
  latest(played) {
    const latest = new Map();
    for (const moment of this.moments) {
      const age = played - moment.played;
      if (age < 0) break;
      if (age > NOTE_SECONDS[moment.look]) continue;

      // A narrow map has room only for writes, and for what goes wrong.
      if (moment.look === "fresh" && this.map.width < NARROW_WIDTH) continue;

      // A fresh read replaces the note of a bad one only when that could be read.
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
    const pin = this.map.pinOf(operation.location);
    const text = noteText(moment);
    const width = textWidth(text, 12, true) + 16;

    this.centers ??= noteCenters(this.map, this.replay);
    const center = this.centers.get(pin);
    const x = clamp(center.x, width / 2 + 3, this.map.width - width / 2 - 3);

    const frame = s("rect", { x: -width / 2, y: -11, width, height: 22, rx: 11 });
    const words = s("text", { y: 4.2 }, text);
    const label = s("g", { class: "label", transform: translation(x, center.y) }, frame, words);
    if (look === "stale") label.addEventListener("click", () => this.choose(operation));

    const ripple = s("circle", { class: "ripple", cx: pin.x, cy: pin.y, r: 0 });
    const root = s("g", { class: `note ${look}` }, ripple, this.stem(pin, x, center.y), label);
    this.map.layers.notes.append(root);
    return { root, ripple, moment, reach: pin.reach };
  }

  /** The line from the edge of a pin to its note; null if the note lies on the pin. */
  stem(pin, x, y) {
    const hiddenShare = (this.map.radius + 3) / Math.hypot(x - pin.x, y - pin.y);
    if (hiddenShare >= 1) return null;

    const fromX = pin.x + (x - pin.x) * hiddenShare;
    const fromY = pin.y + (y - pin.y) * hiddenShare;
    return s("path", { class: "stem", d: `M${fromX} ${fromY}L${x} ${y}` });
  }

  /** Shows a note after a share of its life: first its ripple grows, and at last it fades. */
  fade({ root, ripple, reach, moment }, share) {
    root.style.opacity = String(Math.min((1 - share) * 4, 1));
    if (this.isStill || moment.look === "fresh") return;

    const grown = Math.min(share * 2.5, 1);
    const eased = 1 - (1 - grown) ** 2;
    ripple.setAttribute("r", (reach + 4 + 34 * eased).toFixed(1));
    ripple.style.opacity = String(1 - grown);
  }
}
