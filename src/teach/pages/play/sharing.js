// The share and download buttons.

import { byId, h } from "../common/dom.js";
import { OVERSIZED_ADDRESS } from "./address.js";

/** How long the "Link copied" notice stays visible. */
const COPIED_NOTICE_MS = 6000;

export function addSharing(playground) {
  byId("share").addEventListener("click", async () => {
    await playground.saveAddress();
    byId("shared").textContent = copyLink();
    setTimeout(() => byId("shared").replaceChildren(), COPIED_NOTICE_MS);
  });

  const downloadResult = (name, type) => download(name, playground.results.shown.files[name], type);
  byId("html").addEventListener("click", () => downloadResult("report.html", "text/html"));
  byId("csv").addEventListener("click", () => downloadResult("summary.csv", "text/csv"));

  byId("toml").addEventListener("click", () => {
    const { name, text } = playground.scenario;
    download(`${name}.toml`, text, "application/toml");
  });
}

/** Copies the page URL to the clipboard and returns a status message. */
function copyLink() {
  if (location.hash === OVERSIZED_ADDRESS) return "Too long for a link. Download the TOML instead.";

  // A local path is useless on another machine, so copy only the hash of a `file:` URL.
  const isFile = location.protocol === "file:";

  // Use `execCommand` because `navigator.clipboard` is unavailable over plain HTTP, except on
  // localhost.
  const field = h("textarea", { class: "unseen" }, isFile ? location.hash : location.href);
  byId("top").append(field);
  field.select();
  const isCopied = document.execCommand("copy");
  field.remove();
  byId("share").focus();

  if (!isCopied) return "The link is in the address bar.";
  return isFile ? "Copied. Append it to the address of any copy of this page." : "Link copied.";
}

function download(name, content, type) {
  const url = URL.createObjectURL(new Blob([content], { type }));
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}
