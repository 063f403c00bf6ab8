// The order of the scenes, and their addresses: `#why`, `#change/CODE` with a friend's drawing, and
// `#class/CODE,CODE`.

import { byId, dropFocus, h } from "../common/dom.js";
import { drawingOf } from "./drawing.js";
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

/** `view` is the element of the stage that a scene uses. `lessons` go deeper. */
const SCENES = {
  change: { title: "Change your picture", view: "map", play: playChange },
  ask: { title: "Ask a city", view: "map", play: playAsk },
  draw: { title: "Draw your guess", view: "chart", play: playDraw },
  class: { title: "Class drawings", view: "chart", play: playClass },
  rain: {
    title: "A thousand readers",
    view: "chart",
    play: playRain,
    lessons: ["01-how-eventual"],
  },
  why: {
    title: "Rewind",
    view: "map",
    play: playWhy,
    lessons: ["07-do-tiers-add", "08-my-own-write"],
  },
  keep: {
    title: "How long to remember",
    view: "chart",
    play: playKeep,
    lessons: ["05-what-a-ttl-costs"],
  },
  cable: {
    title: "Cut a cable",
    view: "map",
    play: playCable,
    lessons: ["11-partition", "12-majority"],
  },
  heal: { title: "Repair the cable", view: "map", play: playHeal, lessons: ["11-partition"] },
  end: { title: "What comes next", view: "ending", play: playEnd },
};

const IS_PRESENTED = new URLSearchParams(location.search).has("present");

/** The scenes that dots and keys lead through. Only a teacher collects drawings. */
const ORDER = Object.keys(SCENES).filter((id) => id !== "class" || IS_PRESENTED);

/** Presenters send Page Up and Page Down. */
const PAGE_STEPS = { PageUp: -1, PageDown: 1 };
const ARROW_STEPS = { ArrowLeft: -1, ArrowRight: 1 };

/** The first scene is on the screen before the engine loads. */
const ENGINE_DELAY_MS = 300;

/** A scene while it plays. Its listeners end with it. */
class Scene {
  /** `data` follows the name of the scene in the address. */
  constructor(id, data) {
    this.id = id;
    this.data = data;
    this.ended = new AbortController();
    this.layOut = null;
  }

  listen(target, type, listener) {
    target.addEventListener(type, listener, { signal: this.ended.signal });
  }

  /** Calls `layOut` now, and after each change of size or colors. */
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

  // What is hidden now must not keep the focus.
  dropFocus();
  for (const part of ["extra", "acts", "knots"]) byId(part).replaceChildren();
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
  document.body.classList.toggle("early", isOpening && !IS_PRESENTED);
}

function followAddress() {
  const [id, data = ""] = location.hash.slice(1).split("/");
  const isScene = Object.hasOwn(SCENES, id);

  // Links that the playground has shared name a scenario.
  if (id && !isScene && HAS_PLAYGROUND) {
    location.replace(LINKS.playground + location.search + location.hash);
    return;
  }

  if (id !== "class") player.friend = drawingOf(data) ?? player.friend;
  openScene(isScene ? id : "change", data);
}

function turnScene(event) {
  if (event.altKey || event.ctrlKey || event.metaKey) return;

  // Sliders and fields keep their arrow keys.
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
    // The page is complete without it: the rule in cache.js answers.
  }
}

function startGame() {
  document.documentElement.classList.toggle("present", IS_PRESENTED);
  addPlaygroundLink();
  buildMap();

  watchInputDevice();
  listenForSkips();
  if (IS_PRESENTED) addEventListener("keydown", turnScene);
  addEventListener("hashchange", followAddress);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", layOut);
  // Deferred, because a scene may change sizes that the observer is reporting.
  new ResizeObserver(() => requestAnimationFrame(layOut)).observe(byId("stage"));

  followAddress();
  if (LINKS.has_engine) addEventListener("load", () => setTimeout(loadEngine, ENGINE_DELAY_MS));
}

startGame();
