// Starts the playground.

import { byId } from "../common/dom.js";
import { engineParts } from "../engine/engine.js";
import { scenarioAt } from "./address.js";
import { Completion } from "./completion.js";
import { unpackAll } from "./embedded.js";
import { Library } from "./library.js";
import { Playground } from "./playground.js";
import { PRESENT } from "./presentation.js";
import { addSharing } from "./sharing.js";
import { themeButton } from "./theme.js";

/** The scenario to open: that of the address, that of the command, or the first one of the page. */
async function firstScenario(library, given, isPresented) {
  const wanted = (await scenarioAt(location.hash, library)) ?? given ?? library.start;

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
  await playground.open(await firstScenario(library, given, isPresented));
  if (isPresented) playground.presentation.follow(hash.includes(PRESENT) ? hash : PRESENT);
  addEventListener("hashchange", () => playground.followAddress());

  // Otherwise a reload would start the presentation again.
  if (search) history.replaceState(null, "", location.pathname + location.hash);
  await playground.saveAddress();
}

main().catch((error) => {
  byId("state").textContent = `Cannot start the playground: ${error.message}`;
});
