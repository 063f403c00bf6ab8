// Playground entry point.

import { byId } from "../common/dom.js";
import { engineParts } from "../engine/engine.js";
import { reportBadLink, scenarioFromHash } from "./address.js";
import { Completion } from "./completion.js";
import { unpackAll } from "./embedded.js";
import { Library } from "./library.js";
import { Playground } from "./playground.js";
import { PRESENT } from "./presentation.js";
import { addSharing } from "./sharing.js";
import { initThemeButton } from "./theme.js";

/** Picks the scenario to open: the one from the link or command line, if any, or the default. */
function firstScenario(library, requestedScenario, isPresenting) {
  const scenario = requestedScenario ?? library.start;

  // Only lessons can be presented.
  if (isPresenting && !library.isLesson(scenario.name)) return library.lessons[0];
  return scenario;
}

async function main() {
  const cliScenario = JSON.parse(byId("start").textContent);
  const parts = await engineParts(cliScenario?.inputs ?? {});
  const files = await unpackAll();
  const parse = (name) => JSON.parse(new TextDecoder().decode(files.get(name)));
  const library = new Library(parse("library.json"));

  const playground = new Playground(parts, library);
  new Completion(playground.editor, parse("schema.json"), library.presets);
  addSharing(playground);
  initThemeButton();
  document.documentElement.classList.add("ready");

  const { hash, search } = location;
  const isPresenting = new URLSearchParams(search).has("present") || hash.includes(PRESENT);
  const linkedScenario = await scenarioFromHash(hash, library);
  await playground.open(firstScenario(library, linkedScenario ?? cliScenario, isPresenting));
  if (!linkedScenario) reportBadLink(hash);
  if (isPresenting) playground.presentation.follow(hash.includes(PRESENT) ? hash : PRESENT);
  addEventListener("hashchange", () => playground.followAddress());

  // Drop the query string so that reloading doesn't restart the presentation.
  if (search) history.replaceState(null, "", location.pathname + location.hash);
  await playground.saveAddress();
}

main().catch((error) => {
  byId("state").textContent = `Cannot start the playground: ${error.message}`;
});
