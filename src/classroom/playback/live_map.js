// The map of a recording: replicas and caches with the versions that they hold.

/** The outlines of stores, around the origin. */
const STORE_SHAPES = {
  replica: (r) => `M${-r} ${-r}H${r}V${r}H${-r}Z`,
  upper: (r) =>
    `M0 ${-1.2 * r}L${1.04 * r} ${-0.6 * r}V${0.6 * r}L0 ${1.2 * r}L${-1.04 * r} ${0.6 * r}V${-0.6 * r}Z`,
  edge: (r) => `M0 ${-r}A${r} ${r} 0 1 1 0 ${r}A${r} ${r} 0 1 1 0 ${-r}Z`,
  local: (r) => `M0 ${-r}L${r} 0L0 ${r}L${-r} 0Z`,
};
/** Messages keep this distance from the upper edge of the map. */
const MAP_EDGE = 10;
/** With more locations, stores are drawn as small dots without versions. */
const MOST_LARGE_PLACES = 40;

/** The text size at which a version fits into a shape. */
const fittedSize = (version, radius) => (radius * Math.min(1, 2.4 / version.length)).toFixed(1);

class LiveMap extends WorldMap {
  constructor(host, replay, actions) {
    super(host, replay.places, {
      label: "Map of the replicas and caches, with the versions that they hold",
      ...actions,
    });
    this.replay = replay;
    this.draw();
  }

  /** On narrow screens, the sea gets more room, for notes and for places that are moved apart. */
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
    this.layers.places.before(this.layers.flights);
    this.svg.append(this.layers.notes);
    this.flightPaths = new Map();
    this.onDrawn?.();
  }

  /** Places must not overlap, so they are moved apart. Lines connect them with their true positions. */
  locate(project) {
    super.locate(project);
    const large =
      this.places.filter((place) => place.groups.length > 0).length <= MOST_LARGE_PLACES;
    this.radius = large ? (this.width < 560 ? 8 : 11) : 4;
    for (const place of this.places) {
      Object.assign(place, { trueX: place.x, trueY: place.y });
      const shown = Math.max(place.groups.length, 1);
      place.reach = place.groups.length === 0 ? 3 : shown * (this.radius + 3);
    }
    if (large) this.separate();
  }

  separate() {
    const height = this.radius * 2 + 10;
    for (let round = 0; round < 200; round += 1) {
      let moved = false;
      this.places.forEach((a, index) => {
        for (const b of this.places.slice(index + 1)) {
          const [dx, dy] = [b.x - a.x, b.y - a.y];
          const [overX, overY] = [a.reach + b.reach + 4 - Math.abs(dx), height - Math.abs(dy)];
          if (overX <= 0 || overY <= 0) continue;
          moved = true;
          const alongX = overX < overY;
          const axis = alongX ? "x" : "y";
          const truth = alongX ? b.trueX - a.trueX : b.trueY - a.trueY;
          const push = (Math.min(overX, overY) / 2 + 0.2) * (Math.sign(truth) || 1);
          a[axis] -= push;
          b[axis] += push;
        }
      });
      for (const place of this.places) {
        place.x = Math.min(Math.max(place.x, place.reach + 3), this.width - place.reach - 3);
        place.y = Math.min(Math.max(place.y, height / 2 + 2), this.height - height / 2 - 2);
      }
      if (!moved) return;
    }
  }

  namesOf(place) {
    return [place.city, nameOf(place.name)];
  }

  paint = (place) => ({
    r: place.reach,
    rise: Math.min(place.reach, this.radius + 3),
    look: "stores",
  });

  /** The clock lies on wide maps, and above narrow ones (world.css). */
  covered() {
    return this.width < 704 ? [] : [{ x: 0, y: 0, w: 250, h: 60 }];
  }

  /** The element of a place, with one shape for each of its groups of stores. */
  dot(painted) {
    const { place } = painted;
    const element = super.dot({ ...painted, label: this.describe(place) });
    const target = element.querySelector(".target");
    element.replaceChildren();
    const [dx, dy] = [place.trueX - place.x, place.trueY - place.y];
    if (Math.hypot(dx, dy) > this.radius)
      element.append(s("path", { class: "tether", d: `M0 0L${dx} ${dy}` }));
    if (place.groups.length === 0) element.append(s("circle", { class: "client", r: 2.5 }));
    place.fault = s("circle", { class: "fault", r: place.reach + 7 });
    element.append(place.fault);
    place.shapes = place.groups.map((group, index) => {
      const x = (index - (place.groups.length - 1) / 2) * (2 * this.radius + 5);
      return this.storeShape(element, group, x);
    });
    element.append(target);
    return element;
  }

  storeShape(element, group, x) {
    const d = STORE_SHAPES[group.kind](this.radius);
    const around = STORE_SHAPES[group.kind](this.radius + 3.5);
    const track = group.kind !== "replica" && s("path", { class: "track", d: around });
    const ring = s("path", { class: "ring", d: around, pathLength: 1 });
    const text = s("text", { class: "version", y: this.radius * 0.36 }, "");
    const body = s("path", { class: "body", d });
    const shape = s(
      "g",
      { class: "store", transform: `translate(${x} 0)` },
      track,
      ring,
      body,
      text,
    );
    element.append(shape);
    return { group, shape, ring, text, drawn: "" };
  }

  /** Shows what all stores hold. */
  showStores(t) {
    const faulty = new Set(this.replay.activeFaults(t).flatMap((fault) => fault.locations));
    for (const place of this.places) {
      place.fault?.setAttribute("class", faulty.has(place.index) ? "fault active" : "fault");
      for (const one of place.shapes ?? []) {
        const { look, version, left } = this.replay.held(one.group, t);
        const drawn = `${look} ${version}`;
        if (drawn !== one.drawn) {
          one.drawn = drawn;
          one.shape.setAttribute("class", `store ${one.group.kind} ${look}`);
          const name = look === "down" ? "×" : String(version ?? "");
          one.text.textContent = this.radius < 6 ? "" : name;
          one.text.setAttribute("font-size", fittedSize(name, this.radius));
        }
        one.ring.setAttribute("stroke-dasharray", `${left ?? 0} 1`);
      }
    }
    this.time = t;
  }

  /** What the stores of a place hold, in words. */
  describe(place) {
    const t = this.time ?? this.replay.from;
    const parts = place.groups.map((group) => {
      const { look, version, age, expiresIn, copies } = this.replay.held(group, t);
      const name =
        group.members.length > 1
          ? `${copies ?? 0} of ${group.members.length} ${STORE_NAMES[group.kind]}s`
          : STORE_NAMES[group.kind];
      if (look === "down") return `${name}: down`;
      if (look === "empty") return `${name}: empty`;
      const expiry =
        expiresIn === Infinity
          ? ""
          : expiresIn > 0
            ? `, expires in ${seconds(expiresIn)}`
            : ", expired";
      return `${name}: ${versionName(version)}${look === "outdated" ? " (outdated)" : ""}, for ${seconds(age)}${expiry}`;
    });
    return [place.city, ...(parts.length > 0 ? parts : ["clients only"])].join("; ");
  }

  /** The points of the way from one place to another, bent to the right so that both directions are visible. */
  flightPath(from, to) {
    const name = `${from} ${to}`;
    if (!this.flightPaths.has(name)) this.flightPaths.set(name, this.newFlightPath(from, to));
    return this.flightPaths.get(name);
  }

  newFlightPath(from, to) {
    const [a, b] = [from, to].map((index) => this.places.find((place) => place.index === index));
    if (!a || !b) return null;
    const onGround = a.lat !== null && b.lat !== null;
    const circle =
      onGround &&
      greatCircle(a, b).map((piece) => piece.map(([lon, lat]) => this.project(lon, lat)));
    const leavesMap = circle && circle.flat().some(([, y]) => y < MAP_EDGE);
    const way = circle && !leavesMap ? circle.flat() : this.arc(a, b);
    const [first, last] = [way[0], way.at(-1)];
    const length = Math.hypot(last[0] - first[0], last[1] - first[1]);
    const bend = Math.min(length * 0.07, 14);
    return way.map(([x, y], index) => {
      const share = index / (way.length - 1);
      const [nextX, nextY] = way[Math.min(index + 1, way.length - 1)];
      const [lastX, lastY] = way[Math.max(index - 1, 0)];
      const [dx, dy] = [nextX - lastX, nextY - lastY];
      const side = (bend * Math.sin(Math.PI * share)) / (Math.hypot(dx, dy) || 1);
      return [
        x + (a.x - first[0]) * (1 - share) + (b.x - last[0]) * share - dy * side,
        Math.max(
          y + (a.y - first[1]) * (1 - share) + (b.y - last[1]) * share + dx * side,
          MAP_EDGE,
        ),
      ];
    });
  }

  /** An arc that stays on the map, for ways that would leave it near a pole. */
  arc(a, b) {
    const rise = Math.min(Math.hypot(b.x - a.x, b.y - a.y) * 0.2, (a.y + b.y) / 2 - MAP_EDGE);
    return Array.from({ length: 49 }, (_, index) => {
      const share = index / 48;
      const height = 4 * share * (1 - share) * Math.max(rise, 0);
      return [a.x + (b.x - a.x) * share, a.y + (b.y - a.y) * share - height];
    });
  }
}
