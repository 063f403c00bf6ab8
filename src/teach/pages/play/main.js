// Starts the playground.

import { byId } from "../common/dom.js";
import { engineParts } from "../engine/engine.js";
import { reportBadLink, scenarioAt } from "./address.js";
import { Completion } from "./completion.js";
import { unpackAll } from "./embedded.js";
import { Library } from "./library.js";
import { Playground } from "./playground.js";
import { PRESENT } from "./presentation.js";
import { addSharing } from "./sharing.js";
import { themeButton } from "./theme.js";

/** Returns the scenario to open: the one `given` by a link or the command, or else the default. */
function firstScenario(library, given, isPresented) {
  const wanted = given ?? library.start;

  // Only lessons can be presented.
  if (isPresented && !library.isLesson(wanted.name)) return library.lessons[0];
  return wanted;
}

async function main() {
  const given = JSON.parse(byId("start").textContent);
  const parts = await engineParts(given?.inputs ?? {});
  const files = await unpackAll();
  const parse = (name) => JSON.parse(new TextDecoder().decode(files.get(name)));
  const library = new Library(parse("library.json"));

  const playground = new Playground(parts, library);
  new Completion(playground.editor, parse("schema.json"), library.presets);
  addSharing(playground);
  themeButton();
  document.documentElement.classList.add("ready");

  const { hash, search } = location;
  const isPresented = new URLSearchParams(search).has("present") || hash.includes(PRESENT);
  const linked = await scenarioAt(hash, library);
  await playground.open(firstScenario(library, linked ?? given, isPresented));
  if (!linked) reportBadLink(hash);
  if (isPresented) playground.presentation.follow(hash.includes(PRESENT) ? hash : PRESENT);
  addEventListener("hashchange", () => playground.followAddress());

  // Otherwise a reload would start the presentation again.
  if (search) history.replaceState(null, "", location.pathname + location.hash);
  await playground.saveAddress();
}

main().catch((error) => {
  byId("state").textContent = `Cannot start the playground: ${error.message}`;
});
