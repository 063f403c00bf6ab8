// Sends the player's drawing as a link. The page has no server, so the link contains the drawing.

async function sendDrawing() {
  const link = `${location.href.split(/[?#]/)[0]}#change/${codeOf(player.drawing)}`;
  // The field is for browsers that allow neither sharing nor copying.
  const field = h("input", { id: "link", readonly: true, value: link, "aria-label": "Link to your drawing" });
  byId("link")?.remove();
  byId("extra").prepend(field);
  field.select();
  const isLocal = ["", "localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
  const note = (words) => byId("sub").replaceChildren(words, isLocal ? " It opens only on this computer." : "");
  try {
    if (navigator.share && matchMedia("(pointer: coarse)").matches)
      return await navigator.share({ text: "Draw yours before you see mine.", url: link });
    await navigator.clipboard.writeText(link);
    note("Link copied.");
  } catch {
    note("Copy the link below.");
  }
}
