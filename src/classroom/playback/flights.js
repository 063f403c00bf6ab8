// Messages on their way across the map, and notes above places where clients read and write.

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
  purge: null,
};
/** The length of a message's tail, as a share of its way. */
const TAIL = 0.22;
const SHARE_BELOW_STORES = 0.1;
/** The size of a usual note, with a margin. */
const NOTE_SIZE = { w: 100, h: 24 };
/** How long a note stays, in seconds of playback. */
const NOTE_SECONDS = { stale: 3.2, anomaly: 3.2, overwrite: 3.2, write: 2, fresh: 1, failed: 2 };

/** The position on a path after a share of its points. */
function pointAt(path, share) {
  const exact = Math.min(Math.max(share, 0), 1) * (path.length - 1);
  const index = Math.min(Math.floor(exact), path.length - 2);
  const [[ax, ay], [bx, by]] = [path[index], path[index + 1]];
  return [ax + (bx - ax) * (exact - index), ay + (by - ay) * (exact - index)];
}

/** The part of a path between two shares, as lines. Paths that leave the map on one side return on the other. */
function partOf(path, from, to) {
  const inside = path.slice(
    Math.ceil(from * (path.length - 1)),
    Math.floor(to * (path.length - 1)) + 1,
  );
  const points = [pointAt(path, from), ...inside, pointAt(path, to)];
  return points
    .map(([x, y], index) => {
      const jumps = index > 0 && Math.abs(x - points[index - 1][0]) > 150;
      return `${index === 0 || jumps ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
    })
    .join("");
}

class Flights {
  /** `still`: draws messages in the middle of their way. `choose(operation)` is called on a click on a note. */
  constructor(map, replay, moments, { still, choose }) {
    Object.assign(this, { map, replay, still, choose });
    this.moments = moments.filter((moment) => moment.operation && moment.look in NOTE_SECONDS);
    this.elements = new Map();
    this.notes = new Map();
    this.spots = new Map();
  }

  /** Forgets all elements, after the map was drawn again. */
  reset() {
    this.elements.clear();
    this.notes.clear();
    this.spots.clear();
  }

  /** The centre of the notes of a place: near it, where they cover least of names, stores and the clock. */
  spot(place) {
    const { map, spots } = this;
    if (spots.size > 0) return spots.get(place);
    const { w, h } = NOTE_SIZE;
    const shared = (a, b) =>
      Math.max(Math.min(a.x + a.w, b.x + b.w) - Math.max(a.x, b.x), 0) *
      Math.max(Math.min(a.y + a.h, b.y + b.h) - Math.max(a.y, b.y), 0);
    const weight = ({ index }) =>
      this.replay.stale.filter(({ location }) => location === index).length;
    const others = [];
    for (const one of [...map.places].sort((a, b) => weight(b) - weight(a))) {
      const rise = map.radius + 18;
      const boxes = [-rise, rise, 0, -rise - 18, rise + 18, -rise - 36].flatMap((dy) =>
        [0, 1, -1, 2, -2].map((side) => {
          const x = Math.min(
            Math.max(one.x + (side * (one.reach + w / 2 + 2)) / 2 - w / 2, 0),
            map.width - w,
          );
          const box = { x, y: Math.min(Math.max(one.y + dy - h / 2, 0), map.height - h), w, h };
          const covered = (all) => all.reduce((sum, other) => sum + shared(box, other), 0);
          const distance = Math.hypot(box.x + w / 2 - one.x, box.y + h / 2 - one.y);
          return { ...box, cost: 10 * covered(map.taken) + covered(others) / 5 + distance };
        }),
      );
      const best = boxes.reduce((a, b) => (b.cost < a.cost ? b : a));
      if (weight(one) > 0) others.push(best);
      spots.set(one, [best.x + w / 2, best.y + h / 2]);
    }
    return spots.get(place);
  }

  show(t, selected) {
    const shown = this.replay
      .underWay(t)
      .filter((message) => this.map.flightPath(message.from, message.to));
    const newest = this.replay.newest(t).version;
    const current = new Set(shown);
    for (const [message, element] of this.elements) {
      if (current.has(message)) continue;
      element.root.remove();
      this.elements.delete(message);
    }
    for (const message of shown) {
      if (!this.elements.has(message)) this.elements.set(message, this.element(message));
      this.place(message, this.elements.get(message), t, newest, selected);
    }
  }

  element(message) {
    const hasValue = message.version !== null && VALUE_SIGNS[message.kind];
    const sign = hasValue || MESSAGE_SIGNS[message.kind] || MESSAGE_SIGNS.unknown;
    const way = s("path", {
      class: "way",
      d: partOf(this.map.flightPath(message.from, message.to), 0, 1),
    });
    const tail = s("path", { class: "tail" });
    const head = s("g", { class: "head" }, s("path", { class: "sign", d: sign }));
    if (hasValue)
      head.append(
        s(
          "text",
          { class: "version", y: 3.3, "font-size": fittedSize(String(message.version), 9.5) },
          message.version,
        ),
      );
    const root = s("g", {}, way, tail, head);
    this.map.layers.flights.append(root);
    return { root, tail, head };
  }

  place(message, { root, tail, head }, t, newest, selected) {
    const path = this.map.flightPath(message.from, message.to);
    const passed = (t - message.start) / (message.end - message.start);
    // The ends of the way are below the stores.
    const share = this.still
      ? 0.5
      : SHARE_BELOW_STORES + (1 - 2 * SHARE_BELOW_STORES) * (message.is_lost ? passed / 2 : passed);
    const outdated =
      message.version !== null && message.version < newest && message.kind !== "purge";
    const value =
      message.version !== null && VALUE_SIGNS[message.kind]
        ? outdated
          ? "outdated"
          : "current"
        : "plain";
    const quiet = selected !== null && selected !== undefined && selected !== message.request;
    root.setAttribute(
      "class",
      ["flight", message.kind, value, message.is_lost && "lost", quiet && "quiet"]
        .filter(Boolean)
        .join(" "),
    );
    root.style.opacity = message.is_lost ? String(Math.min(2 - 2 * passed, 1)) : "";
    tail.setAttribute("d", partOf(path, Math.max(share - TAIL, 0), share));
    const [x, y] = pointAt(path, share);
    head.setAttribute("transform", `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
  }

  /** Shows the latest operations above their places, after `played` seconds of playback. */
  showNotes(played) {
    const latest = new Map();
    for (const moment of this.moments) {
      const age = played - moment.played;
      if (age < 0) break;
      if (age > NOTE_SECONDS[moment.look]) continue;
      const { location } = moment.operation;
      const other = latest.get(location);
      // A fresh read replaces the note of a bad one only when that could be read.
      const isBad = ["stale", "anomaly", "overwrite"].includes(other?.moment.look);
      if (isBad && moment.look === "fresh" && other.age < NOTE_SECONDS.fresh) continue;
      latest.set(location, { moment, age });
    }
    for (const [location, note] of this.notes) {
      if (latest.get(location)?.moment === note.moment) continue;
      note.root.remove();
      this.notes.delete(location);
    }
    for (const [location, { moment, age }] of latest) {
      if (!this.notes.has(location)) this.notes.set(location, this.note(moment));
      this.fade(this.notes.get(location), age / NOTE_SECONDS[moment.look]);
    }
  }

  note(moment) {
    const { operation, look } = moment;
    const place = this.map.places.find(({ index }) => index === operation.location);
    const value = operation.version === null ? "" : `v${operation.version}`;
    const texts = {
      fresh: `reads ${value}`,
      stale: `reads old ${value}`,
      anomaly: `back to ${value}`,
      overwrite: `v${operation.overwritten?.version} is lost`,
      write: `writes ${value}`,
      failed: `${operation.kind} fails`,
    };
    const width = textWidth(texts[look], 12, true) + 16;
    const [centre, y] = this.spot(place);
    const x = Math.min(Math.max(centre, width / 2 + 3), this.map.width - width / 2 - 3);
    const start = (this.map.radius + 3) / Math.hypot(x - place.x, y - place.y);
    const [fromX, fromY] = [place.x + (x - place.x) * start, place.y + (y - place.y) * start];
    const stem = start < 1 && s("path", { class: "stem", d: `M${fromX} ${fromY}L${x} ${y}` });
    const ripple = s("circle", { class: "ripple", cx: place.x, cy: place.y, r: 0 });
    const label = s(
      "g",
      { class: "label", transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})` },
      s("rect", { x: -width / 2, y: -11, width, height: 22, rx: 11 }),
      s("text", { y: 4.2 }, texts[look]),
    );
    const root = s("g", { class: `note ${look}` }, ripple, stem, label);
    if (look === "stale") label.addEventListener("click", () => this.choose(operation));
    this.map.layers.notes.append(root);
    return { root, ripple, label, moment, reach: place.reach };
  }

  fade({ root, ripple, reach, moment }, share) {
    root.style.opacity = String(Math.min((1 - share) * 4, 1));
    if (this.still || moment.look === "fresh") return;
    const grown = Math.min(share * 2.5, 1);
    ripple.setAttribute("r", (reach + 4 + 34 * (1 - (1 - grown) ** 2)).toFixed(1));
    ripple.style.opacity = String(1 - grown);
  }
}
