// The order of the scenes, and their addresses: `#why`, `#change/CODE` with a friend's drawing, `#class/CODE,CODE`.

/** `lessons` are the numbers of the lessons that go deeper. */
const SCENES = {
  change: { title: "Change your picture", view: "map", play: playChange, lessons: [] },
  ask: { title: "Ask a city", view: "map", play: playAsk, lessons: [] },
  draw: { title: "Draw your guess", view: "chart", play: playDraw, lessons: [] },
  rain: { title: "A thousand readers", view: "chart", play: playRain, lessons: [1, 12] },
  keep: { title: "How long to remember", view: "chart", play: playKeep, lessons: [5, 6] },
  why: { title: "Rewind", view: "map", play: playWhy, lessons: [3, 7, 10] },
  cable: { title: "Cut a cable", view: "map", play: playCable, lessons: [11] },
  mend: { title: "Mend it", view: "map", play: playMend, lessons: [8, 9] },
  you: { title: "What you have built", view: "field", play: playYou, lessons: [2, 4] },
  class: { title: "Drawings of a class", view: "chart", play: playClass, lessons: [] },
};

/** `playground` is its address, or null if this page is alone. */
const LINKS = JSON.parse(byId("deeper-links").textContent);
const IS_PRESENTED = new URLSearchParams(location.search).has("present");

/** The scenes that dots and keys lead through. A teacher collects the drawings before the truth appears. */
const ORDER = Object.keys(SCENES)
  .filter((id) => id !== "class")
  .flatMap((id) => (id === "draw" && IS_PRESENTED ? [id, "class"] : id));

/** A scene while it plays. Its listeners end with it. */
class Scene {
  constructor(id, data) {
    Object.assign(this, { id, data, ended: new AbortController(), layOut: null });
  }

  listen(target, event, listener) {
    target.addEventListener(event, listener, { signal: this.ended.signal });
  }

  /** Calls `layOut` now, and after each change of size or colours. */
  onLayout(layOut) {
    this.layOut = layOut;
    layOut();
  }
}

let current = null;

/** The data in the latest address of each scene: the teacher can return to the drawings of the class. */
const visited = new Map();

function go(id) {
  // The friend's drawing survives a reload until it is shown.
  const hasFriend = player.friend && ["change", "ask", "draw"].includes(id);
  const data = hasFriend ? codeOf(player.friend) : (visited.get(id) ?? "");
  history.pushState(null, "", data ? `#${id}/${data}` : `#${id}`);
  openScene(id, data);
}

function openScene(id, data) {
  if (current?.id === "class") visited.set("class", codesIn(byId("links").value).join());
  current?.ended.abort();
  stopMotion();
  clearMap();
  // A scene that is hidden now must not keep the focus.
  document.activeElement?.blur();
  for (const part of ["extra", "acts", "knots"]) byId(part).replaceChildren();
  if (id !== "mend") player.mended = null;
  if (!visited.has(id)) visited.set(id, "");
  const { title, view, play } = SCENES[id];
  Object.assign(document.body.dataset, { scene: id, view });
  document.title = id === "change" ? "Catch the old value" : `${title} · Catch the old value`;
  showLinks(id);
  layOutMap();
  current = new Scene(id, id === "class" ? data || visited.get(id) : data);
  play(current);
}

function showLinks(id) {
  const dot = (other) => {
    const { title } = SCENES[other];
    const state = { class: visited.has(other) && "been", "aria-current": other === id && "step" };
    return h("a", { href: `#${other}`, title, "aria-label": title, ...state });
  };
  byId("dots").replaceChildren(...ORDER.map(dot));
  // Nothing competes with the first surprise.
  document.body.classList.toggle(
    "early",
    !IS_PRESENTED && [...visited.keys()].every((seen) => ["change", "ask"].includes(seen)),
  );
  const lessons = LINKS.playground === null ? [] : SCENES[id].lessons;
  const link = (number) => {
    const [name, title] = LINKS.lessons[number - 1];
    return h("li", {}, h("a", { href: `${LINKS.playground}#${name}` }, `Lesson ${number}: ${title}`));
  };
  Object.assign(byId("deeper"), { hidden: lessons.length === 0, open: false });
  byId("lessons").replaceChildren(...lessons.map(link));
}

function followAddress() {
  const [id, data = ""] = location.hash.slice(1).split("/");
  const isScene = Object.hasOwn(SCENES, id);
  // Links that the playground has shared name a scenario.
  if (id && !isScene && LINKS.playground !== null)
    return location.replace(LINKS.playground + location.search + location.hash);
  if (id !== "class") player.friend = drawingOf(data) ?? player.friend;
  openScene(isScene ? id : "change", data);
}

/** Presenters send Page Up and Page Down. Sliders and fields keep their arrow keys. */
function turnScene(event) {
  const arrows = event.target.matches("input, textarea") ? {} : { ArrowLeft: -1, ArrowRight: 1 };
  const step = { PageUp: -1, PageDown: 1, ...arrows }[event.key];
  if (!step || event.altKey || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  const next = ORDER[ORDER.indexOf(current.id) + step];
  if (next) go(next);
}

function layOut() {
  layOutMap();
  current?.layOut?.();
}

document.documentElement.classList.toggle("present", IS_PRESENTED);
if (IS_PRESENTED) addEventListener("keydown", turnScene);
if (LINKS.playground !== null) byId("more").append(h("a", { id: "playground", href: LINKS.playground }, "Playground"));
buildMap();
addEventListener("hashchange", followAddress);
matchMedia("(prefers-color-scheme: dark)").addEventListener("change", layOut);
// Deferred, because a scene may change sizes that the observer is reporting.
new ResizeObserver(() => requestAnimationFrame(layOut)).observe(byId("stage"));
followAddress();
// The first scene is on the screen before the engine loads. Without it, the page is complete, too.
if (LINKS.has_engine) addEventListener("load", () => setTimeout(() => simulation.load().catch(() => {}), 300));
