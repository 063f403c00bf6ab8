// Sends the player's drawing as a link. The page has no server, so the link contains the drawing.

import { byId, h } from "../common/dom.js";
import { codeOf } from "./drawing.js";
import { player } from "./stage.js";

/** A file has no host name. */
const LOCAL_HOSTS = ["", "localhost", "127.0.0.1", "[::1]"];

export async function sendDrawing() {
  const [page] = location.href.split(/[?#]/);
  const link = `${page}#change/${codeOf(player.drawing)}`;
  showLinkField(link);

  try {
    if (navigator.share && matchMedia("(pointer: coarse)").matches) {
      await navigator.share({ text: "Draw yours before you see mine.", url: link });
      return;
    }
    await navigator.clipboard.writeText(link);
    sayAboutLink("Link copied.");
  } catch {
    sayAboutLink("Copy the link below.");
  }
}

/** For browsers that allow neither sharing nor copying. */
function showLinkField(link) {
  const label = "Link to your drawing";
  const field = h("input", { id: "link", readonly: true, value: link, "aria-label": label });
  byId("link")?.remove();
  byId("extra").prepend(field);
  field.select();
}

function sayAboutLink(words) {
  byId("sub").replaceChildren(words);
  if (LOCAL_HOSTS.includes(location.hostname)) {
    byId("sub").append(" It opens only on this computer.");
  }
}
