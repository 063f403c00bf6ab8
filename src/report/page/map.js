// The map of locations, in the Equal Earth projection over an outline of the continents. `LiveMap` draws the places.

/** The distance between rows of locations without coordinates. */
const ROW_PITCH = 46;

/** West, south, east and north in degrees. The region has a margin, and shows at least a part of a continent. */
function regionAround(places) {
  const range = (axis, least, most) => {
    const values = places.filter((place) => place.lat !== null).map((place) => place[axis]);
    if (values.length === 0) return [-most, most];
    const [low, high] = [Math.min(...values), Math.max(...values)];
    const margin = Math.max((least - (high - low)) / 2, 0.2 * (high - low));
    return [Math.max(low - margin, -most), Math.min(high + margin, most)];
  };
  const [[west, east], [south, north]] = [range("lon", 50, 180), range("lat", 24, 80)];
  return [west, south, east, north];
}

class WorldMap {
  /** Calls `choose(name)` on a click or Enter, and `look(name or null)` when the pointer or focus moves. */
  constructor(host, places, { label, choose, look }) {
    Object.assign(this, { host, places, choose, look });
    this.svg = s("svg", { class: "map", role: "group", "aria-label": label });
    this.cursor = places[0]?.name ?? null;
    host.append(this.svg);
    this.onMap = places.some((place) => place.lat !== null);
    this.nowhere = places.filter((place) => place.lat === null);
    onWidth(host, (width) => {
      this.width = width;
      this.draw();
    });
    this.svg.addEventListener("keydown", (event) => this.key(event));
  }

  /** The function from degrees to screen coordinates. */
  projection() {
    const [west, south, east, north] = regionAround(this.places);
    const edge = [];
    for (let i = 0; i <= 20; i += 1) {
      const [lon, lat] = [west + ((east - west) * i) / 20, south + ((north - south) * i) / 20];
      edge.push(
        equalEarth(lon, south),
        equalEarth(lon, north),
        equalEarth(west, lat),
        equalEarth(east, lat),
      );
    }
    const xs = edge.map(([x]) => x);
    const ys = edge.map(([, y]) => y);
    const [left, right, bottom, top] = [
      Math.min(...xs),
      Math.max(...xs),
      Math.min(...ys),
      Math.max(...ys),
    ];
    const ratio = Math.min(Math.max((top - bottom) / (right - left), 0.42), 0.62);
    // The playback below the map stays in sight.
    this.ground = Math.round(Math.min(this.width * ratio, Math.max(0.42 * innerHeight, 300)));
    const scale = Math.min(this.width / (right - left), this.ground / (top - bottom));
    const [dx, dy] = [
      (this.width - scale * (right - left)) / 2,
      (this.ground - scale * (top - bottom)) / 2,
    ];
    return (lon, lat) => {
      const [x, y] = equalEarth(lon, lat);
      return [dx + (x - left) * scale, dy + (top - y) * scale];
    };
  }

  /** Computes the positions. Locations without coordinates are below the map, or on a circle if all lack them. */
  locate(project) {
    this.places.forEach((place) => {
      if (place.lat !== null) [place.x, place.y] = project(place.lon, place.lat);
    });
    this.height = this.ground;
    if (!this.onMap) this.onCircle();
    else if (this.nowhere.length > 0) this.belowMap();
  }

  belowMap() {
    const pitch = this.nowhere.length > 40 ? 30 : 90;
    const inRow = Math.max(Math.min(Math.floor(this.width / pitch), this.nowhere.length), 1);
    this.nowhere.forEach((place, at) => {
      place.x = (((at % inRow) + 0.5) / inRow) * this.width;
      place.y = this.ground + 34 + Math.floor(at / inRow) * ROW_PITCH;
    });
    this.height += Math.ceil(this.nowhere.length / inRow) * ROW_PITCH + 18;
  }

  onCircle() {
    const radius = Math.min(this.width, this.height) / 2 - 40;
    this.nowhere.forEach((place, at) => {
      const turn = (at / this.nowhere.length) * 2 * Math.PI - Math.PI;
      place.x = this.width / 2 + radius * 1.6 * Math.cos(turn);
      place.y = this.height / 2 + radius * Math.sin(turn);
    });
  }

  draw() {
    if (!this.width) return;
    const project = this.projection();
    this.locate(project);
    fill(
      this.svg,
      { viewBox: `0 0 ${this.width} ${this.height}`, width: this.width, height: this.height },
      [],
    );
    const d = this.onMap
      ? landRings()
          .map(
            (ring) =>
              `M${ring
                .map(([lon, lat]) =>
                  project(lon, lat)
                    .map((v) => v.toFixed(1))
                    .join(" "),
                )
                .join("L")}Z`,
          )
          .join("")
      : "";
    this.layers = {
      places: s("g", {}),
      labels: s("g", { class: "names", "aria-hidden": "true" }),
    };
    this.project = project;
    // The nested SVG clips land at the edge of the map.
    const ground = s(
      "svg",
      { width: this.width, height: this.ground },
      s("path", { class: "land", d }),
    );
    const divided = this.height > this.ground;
    const divider =
      divided && s("path", { class: "divider", d: `M0 ${this.ground + 6}H${this.width}` });
    this.svg.replaceChildren(ground, ...(divided ? [divider] : []), ...Object.values(this.layers));
    this.drawPlaces();
  }

  /** Draws large dots first, so that small ones are on top; dots with a role come last. */
  drawPlaces() {
    if (!this.layers) return;
    const had = document.activeElement?.closest?.("svg.map") === this.svg;
    const painted = this.places
      .map((place) => ({ place, ...this.paint(place) }))
      .sort((a, b) => a.place.roles.length - b.place.roles.length || b.r - a.r);
    this.layers.places.replaceChildren(...painted.map((one) => this.dot(one)));
    this.drawNames(painted);
    if (had) this.element(this.cursor)?.focus();
  }

  dot({ place, r, look, label }) {
    const element = s(
      "g",
      {
        class: `place ${look}`,
        "data-location": place.name,
        role: "button",
        tabindex: place.name === this.cursor ? 0 : -1,
        "aria-label": label,
        transform: `translate(${place.x.toFixed(1)} ${place.y.toFixed(1)})`,
      },
      s("circle", { class: "halo", r: r + 4 }),
      s("circle", { class: "body", r: Math.max(r, 0.1) }),
    );
    element.append(s("circle", { class: "target", r: Math.max(r + 2, 9) }));
    element.addEventListener("pointerenter", () => this.look(place.name));
    element.addEventListener("pointerleave", () => this.look(null));
    element.addEventListener("focus", () => {
      this.cursor = place.name;
      this.look(place.name);
    });
    element.addEventListener("blur", () => this.look(null));
    element.addEventListener("click", () => this.choose(place.name));
    return element;
  }

  /**
   * Draws the names that fit, with the city if there is room. Priority: locations with a role, the largest
   * dots.
   */
  drawNames(painted) {
    const boxOf = ({ place, r, rise }) => ({
      x: place.x - r,
      y: place.y - rise,
      w: 2 * r,
      h: 2 * rise,
    });
    const taken = [...this.covered(), ...painted.map(boxOf)];
    this.taken = taken;
    const weight = ({ place, r }) => (place.roles.length > 0 ? 100 : 0) + r;
    const names = [];
    const most = this.places.length > 60 && this.view === "World" ? 14 : this.places.length;
    for (const { place, r, rise } of [...painted].sort((a, b) => weight(b) - weight(a))) {
      const texts = this.namesOf(place).map((text) => cut(text, 24));
      const found = texts
        .map((text) => this.freeSpot(place, [r + 4, rise + 4], text, taken))
        .find(Boolean);
      if (!found || names.length >= most) continue;
      const { text, x, y, width } = found;
      taken.push({ x: x - 2, y: y - 10, w: width + 4, h: 13 });
      names.push(s("text", { class: "name", x: x.toFixed(1), y: y.toFixed(1) }, text));
    }
    this.layers.labels.replaceChildren(...names);
  }

  /** A position beside a dot where a text covers nothing that is `taken`; null if there is none. */
  freeSpot(place, [reach, rise], text, taken) {
    const width = textWidth(text, 11.5);
    const spots = [
      [place.x + reach, place.y + 4],
      [place.x - reach - width, place.y + 4],
      ...[width / 2, reach, width - reach, 0, width].flatMap((left) => [
        [place.x - left, place.y - rise],
        [place.x - left, place.y + rise + 7],
      ]),
    ];
    const spot = spots.find(
      ([x, y]) =>
        x > 0 &&
        x + width < this.width &&
        y > 10 &&
        y < this.height &&
        taken.every(
          (box) => x > box.x + box.w || x + width < box.x || y - 9 > box.y + box.h || y + 3 < box.y,
        ),
    );
    return spot ? { text, x: spot[0], y: spot[1], width } : null;
  }

  element(name) {
    return [...this.layers.places.children].find((child) => child.dataset.location === name);
  }

  /** Arrow keys move to the nearest location in that direction; Enter selects it. */
  key(event) {
    const directions = {
      ArrowRight: [1, 0],
      ArrowLeft: [-1, 0],
      ArrowUp: [0, -1],
      ArrowDown: [0, 1],
    };
    const here = this.places.find((place) => place.name === this.cursor);
    if (event.key === "Enter" || event.key === " ") {
      event.preventDefault();
      this.choose(this.cursor);
    } else if (directions[event.key] && here) {
      event.preventDefault();
      const [dx, dy] = directions[event.key];
      const far = (place) => {
        const [x, y] = [place.x - here.x, place.y - here.y];
        const [along, across] = [x * dx + y * dy, Math.abs(x * dy) + Math.abs(y * dx)];
        return along > 0.5 ? along + 2.5 * across : Infinity;
      };
      const next = this.places.reduce(
        (best, place) => (far(place) < far(best) ? place : best),
        here,
      );
      if (far(next) === Infinity) return;
      this.element(this.cursor)?.setAttribute("tabindex", -1);
      this.cursor = next.name;
      const element = this.element(next.name);
      element?.setAttribute("tabindex", 0);
      element?.focus();
    }
  }
}
