// Game entry point and hash router. The URL fragment selects a scene (`#why`) and can carry a
// friend's drawing (`#change/CODE`) or a whole class's drawings (`#class/CODE,CODE`).

import { byId, dropFocus, h } from "../common/dom.js";
import { decodeDrawing } from "./drawing.js";
import { HAS_PLAYGROUND, LINKS, addPlaygroundLink, showDeeperLessons } from "./links.js";
import { buildMap, clearMap, layOutMap } from "./map.js";
import { listenForSkips, stopMotion } from "./motion.js";
import { playAsk, playChange } from "./scenes/ask.js";
import { playCable } from "./scenes/cable.js";
import { playClass } from "./scenes/class.js";
import { playDraw } from "./scenes/draw.js";
import { playEnd } from "./scenes/end.js";
import { playKeep } from "./scenes/keep.js";
import { playHeal } from "./scenes/heal.js";
import { playRain } from "./scenes/rain.js";
import { playWhy } from "./scenes/why.js";
import { simulation } from "./simulation.js";
import { OPENING_SCENES, go, player, watchInputDevice } from "./stage.js";

const GAME_TITLE = "Catch the old value";

/** Scenes in play order. `view` is the stage element to show; `lessons` populates "Go deeper". */
const SCENES = {
  change: { title: "Change your picture", view: "map", play: playChange },
  ask: { title: "Ask a city", view: "map", play: playAsk },
  draw: { title: "Draw your guess", view: "chart", play: playDraw },
  class: { title: "Class drawings", view: "chart", play: playClass },
  rain: {
    title: "A thousand readers",
    view: "chart",
    play: playRain,
    lessons: ["05-how-eventual"],
  },
  why: {
    title: "Rewind",
    view: "map",
    play: playWhy,
    lessons: ["02-my-own-write", "03-do-tiers-add"],
  },
  keep: {
    title: "How long to remember",
    view: "chart",
    play: playKeep,
    lessons: ["01-what-a-ttl-costs"],
  },
  cable: {
    title: "Cut a cable",
    view: "map",
    play: playCable,
    lessons: ["10-partition", "11-majority"],
  },
  heal: { title: "Repair the cable", view: "map", play: playHeal, lessons: ["10-partition"] },
  end: { title: "What comes next", view: "ending", play: playEnd },
};

const IS_PRESENTER_MODE = new URLSearchParams(location.search).has("present");

/** Scene order for the progress dots and keyboard. Only presenters get the class scene. */
const ORDER = Object.keys(SCENES).filter((id) => id !== "class" || IS_PRESENTER_MODE);

/** Presentation remotes send Page Up and Page Down. */
const PAGE_STEPS = { PageUp: -1, PageDown: 1 };
const ARROW_STEPS = { ArrowLeft: -1, ArrowRight: 1 };

/** Delay before loading the engine, so the first scene renders first. */
const ENGINE_DELAY_MS = 300;

/** The active scene. Listeners added with `listen` are removed when it closes. */
class Scene {
  /** Creates a scene for the URL fragment `#id/data`. */
  constructor(id, data) {
    this.id = id;
    this.data = data;
    this.ended = new AbortController();
    this.layOut = null;
  }

  listen(target, type, listener) {
    target.addEventListener(type, listener, { signal: this.ended.signal });
  }

  /** Calls `layOut` immediately and again on every resize or theme change. */
  onLayout(layOut) {
    this.layOut = layOut;
    layOut();
  }
}

let current = null;

const visited = new Set();

function openScene(id, data) {
  closeScene();

  const { title, view, play, lessons = [] } = SCENES[id];
  visited.add(id);
  document.body.dataset.scene = id;
  document.body.dataset.view = view;
  document.title = id === "change" ? GAME_TITLE : `${title} · ${GAME_TITLE}`;
  showDots(id);
  showDeeperLessons(lessons);
  layOutMap();

  current = new Scene(id, data);
  play(current);
}

function closeScene() {
  current?.ended.abort();
  stopMotion();
  clearMap();

  // Don't leave focus on an element that is about to be hidden.
  dropFocus();
  for (const id of ["extra", "acts", "knots"]) byId(id).replaceChildren();
}

function showDots(currentId) {
  const dots = ORDER.map((id) => {
    const { title } = SCENES[id];
    const dot = h("a", { href: `#${id}`, title, "aria-label": title });
    dot.classList.toggle("been", visited.has(id));
    if (id === currentId) dot.setAttribute("aria-current", "step");
    return dot;
  });
  byId("dots").replaceChildren(...dots);

  const isOpening = [...visited].every((id) => OPENING_SCENES.includes(id));
  document.body.classList.toggle("early", isOpening && !IS_PRESENTER_MODE);
}

function routeFromHash() {
  const [id, data = ""] = location.hash.slice(1).split("/");
  const isScene = Object.hasOwn(SCENES, id);

  // An unknown fragment may be a scenario link shared from the playground, so redirect there.
  if (id && !isScene && HAS_PLAYGROUND) {
    location.replace(LINKS.playground + location.search + location.hash);
    return;
  }

  if (id !== "class") player.friend = decodeDrawing(data) ?? player.friend;
  openScene(isScene ? id : "change", data);
}

function handleNavigationKey(event) {
  if (event.altKey || event.ctrlKey || event.metaKey) return;

  // Don't steal arrow keys from sliders and text fields.
  const isInField = event.target.matches("input, textarea");
  const steps = isInField ? PAGE_STEPS : { ...PAGE_STEPS, ...ARROW_STEPS };
  const step = steps[event.key];
  if (!step) return;

  event.preventDefault();
  const next = ORDER[ORDER.indexOf(current.id) + step];
  if (next) go(next);
}

function layOut() {
  layOutMap();
  current?.layOut?.();
}

async function loadEngine() {
  try {
    await simulation.load();
  } catch {
    // The engine is optional. The game falls back to the model in cache.js.
  }
}

function startGame() {
  document.documentElement.classList.toggle("present", IS_PRESENTER_MODE);
  addPlaygroundLink();
  buildMap();

  watchInputDevice();
  listenForSkips();
  if (IS_PRESENTER_MODE) addEventListener("keydown", handleNavigationKey);
  addEventListener("hashchange", routeFromHash);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", layOut);
  // Wait a frame to avoid a ResizeObserver loop, since layout can itself resize the stage.
  new ResizeObserver(() => requestAnimationFrame(layOut)).observe(byId("stage"));

  routeFromHash();
  if (LINKS.has_engine) addEventListener("load", () => setTimeout(loadEngine, ENGINE_DELAY_MS));
}

startGame();
