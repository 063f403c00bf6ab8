// Shares the player's drawing. There's no server to store it, so it's encoded in the link.

import { byId, h } from "../common/dom.js";
import { encodeDrawing } from "./drawing.js";
import { player } from "./stage.js";

/** The empty hostname matches `file:` URLs. */
const LOCAL_HOSTS = ["", "localhost", "127.0.0.1", "[::1]"];

export async function sendDrawing() {
  const [page] = location.href.split(/[?#]/);
  const link = `${page}#change/${encodeDrawing(player.drawing)}`;
  showLinkField(link);

  try {
    if (navigator.share && matchMedia("(pointer: coarse)").matches) {
      await navigator.share({ text: "Draw yours before you see mine.", url: link });
      return;
    }
    await navigator.clipboard.writeText(link);
    showLinkStatus("Link copied.");
  } catch {
    showLinkStatus("Copy the link below.");
  }
}

/** Shows the link in a text field, in case the browser blocks both sharing and the clipboard. */
function showLinkField(link) {
  const label = "Link to your drawing";
  const field = h("input", { id: "link", readonly: true, value: link, "aria-label": label });
  byId("link")?.remove();
  byId("extra").prepend(field);
  field.select();
}

function showLinkStatus(message) {
  byId("sub").replaceChildren(message);
  if (LOCAL_HOSTS.includes(location.hostname)) {
    byId("sub").append(" It opens only on this computer.");
  }
}
