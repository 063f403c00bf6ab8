// The world map: land, cables and cities.

const LAND_RINGS = landRings();

/** Points along a cable. The middle one has the button that cuts it. */
const CABLE_POINTS = 25;

/** `onCity` is the scene's reaction to a tap. `at` has the position of each city in pixels. */
const map = { onCity: null, cut: null, at: {}, cities: {}, cables: {} };

function buildMap() {
  for (const city of Object.keys(PLACES)) {
    const name = h("span", { class: "name", "aria-hidden": "true" }, city === PARIS ? "You" : cityName(city));
    const parts = [h("span", { class: "dot" }), h("span", { class: "face" }), name];
    map.cities[city] = h("button", { class: "city", id: city, onclick: () => map.onCity?.(city) }, parts);
    byId("cities").append(map.cities[city]);
  }
  for (const city of CACHES) map.cables[city] = { path: byId("cables").appendChild(s("path")), points: [] };
}

/** Removes what a scene has added. Pictures stay, so that a change between scenes is visible. */
function clearMap() {
  map.onCity = null;
  for (const city of Object.values(map.cities)) city.className = "city";
  for (const id of ["crowd", "cutters"]) byId(id).replaceChildren();
  showCut(null);
  showSwipe([]);
}

/** Shows "cat", "dog" or "none" in a city; null is a city that nobody has asked. */
function showPicture(city, picture) {
  const element = map.cities[city];
  const before = element.dataset.picture ?? null;
  const shows = picture === null ? "not asked yet" : picture === "none" ? "shows nothing" : `shows the ${picture}`;
  element.setAttribute("aria-label", `${city === PARIS ? "You, in Paris" : cityName(city)}: ${shows}`);
  if (picture === before) return;
  if (picture === null) return void delete element.dataset.picture;
  element.dataset.picture = picture;
  const face = element.querySelector(".face");
  face.replaceChildren(glyph(picture));
  if (before && !reducedMotion.matches)
    face.animate({ transform: ["none", "rotateY(90deg) scale(1.15)", "none"] }, 550);
}

/** Shows all cities at a time of the trial. A ring is the time for which a copy stays valid. */
function showWorld(time, outage = null) {
  showPicture(PARIS, pictureInParis(time));
  for (const city of CACHES) {
    const answer = answerAt(city, time, { outage });
    showPicture(city, answer.picture);
    map.cities[city].classList.add("kept");
    map.cities[city].style.setProperty("--left", (secondsLeft(answer, time) / MINUTE).toFixed(3));
  }
}

/** Gives a class to these cities, and takes it from the others. */
function markCities(name, cities) {
  for (const [city, element] of Object.entries(map.cities)) element.classList.toggle(name, cities.includes(city));
}

function showCut(cable) {
  for (const city of CACHES) map.cables[city].path.classList.toggle("cut", city === cable);
  map.cut = cable;
  byId("cut").toggleAttribute("hidden", !cable);
  if (cable && map.cables[cable].middle) place(byId("cut"), map.cables[cable].middle);
  markCities("lost", cable ? citiesBeyond(cable) : []);
}

/** Shows the trail of a finger, or a hint that imitates one. */
function showSwipe(points, isHint = false) {
  byId("slash").setAttribute("d", points.length > 0 ? `M${points.join("L")}` : "");
  byId("slash").classList.toggle("hint", isHint);
}

function place(element, [x, y]) {
  Object.assign(element.style, { left: `${x}px`, top: `${y}px` });
  return element;
}

/** A function from longitude and latitude to pixels, which fits all cities into the stage. */
function projection(width, height) {
  // Equal Earth would be a flat strip on an upright screen. A stretched cylindrical map keeps the cities apart.
  const stretch = width / height < 1.25 && (width < 620 ? 1.8 : 1.4);
  const cylindrical = (lon, lat) => [(0.66 * lon * Math.PI) / 180, Math.sin((lat * Math.PI) / 180) * stretch];
  const project = stretch ? cylindrical : equalEarth;
  const [west, east] = [project(-122.4, 37)[0], project(151.2, -20)[0]];
  const [south, north] = [project(0, -35)[1], project(0, 52)[1]];
  const [marginX, marginY] = stretch ? [68, 70] : [140, Math.min(130, height / 3)];
  const scale = Math.min((width - marginX) / (east - west), (height - marginY) / (north - south));
  return (lon, lat) => {
    const [x, y] = project(lon, lat);
    return [width / 2 + (x - (west + east) / 2) * scale, height * 0.46 - (y - (south + north) / 2) * scale];
  };
}

function layOutMap() {
  const { clientWidth: width, clientHeight: height } = byId("stage");
  const pixels = projection(width, height);
  const outline = (ring) => `M${ring.map((point) => pixels(...point).map((value) => value.toFixed(1))).join("L")}Z`;
  byId("land").setAttribute("d", LAND_RINGS.map(outline).join(""));
  for (const [city, [, lon, lat]] of Object.entries(PLACES)) {
    const [x] = (map.at[city] = pixels(lon, lat));
    const element = place(map.cities[city], map.at[city]);
    // Names stay on the screen.
    const half = element.querySelector(".name").offsetWidth / 2 + 6;
    element.style.setProperty("--shift", `${Math.max(0, half - x) - Math.max(0, x + half - width)}px`);
  }
  for (const [city, cable] of Object.entries(map.cables)) {
    const [from, to] = [map.at[UPSTREAM[city]], map.at[city]];
    const bend = [
      (from[0] + to[0]) / 2 + (to[1] - from[1]) * 0.14,
      (from[1] + to[1]) / 2 - Math.abs(to[0] - from[0]) * 0.14,
    ];
    cable.points = Array.from({ length: CABLE_POINTS }, (_, index) => {
      const part = index / (CABLE_POINTS - 1);
      return [0, 1].map(
        (axis) => (1 - part) ** 2 * from[axis] + 2 * part * (1 - part) * bend[axis] + part ** 2 * to[axis],
      );
    });
    cable.middle = cable.points[(CABLE_POINTS - 1) / 2];
    cable.path.setAttribute("d", `M${from}Q${bend} ${to}`);
    cable.path.style.setProperty("--half", `${Math.max(0, cable.path.getTotalLength() / 2 - 16)}px`);
  }
  showCut(map.cut);
}

/** Moves a picture along the cables from Paris to a city. */
async function fly(city, picture, duration) {
  const wayTo = (end) => (end === PARIS ? [] : [...wayTo(UPSTREAM[end]), ...map.cables[end].points]);
  const way = wayTo(city);
  const element = byId("crowd").appendChild(place(h("span", { class: "flying" }, glyph(picture)), way[0]));
  await glide(0, way.length - 1, duration, (index) => {
    const [from, to] = [way[Math.floor(index)], way[Math.ceil(index)]];
    place(
      element,
      [0, 1].map((axis) => from[axis] + (to[axis] - from[axis]) * (index % 1)),
    );
  });
  element.remove();
}
