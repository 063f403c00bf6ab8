// The buttons that take a result elsewhere: the link, and the downloads.

import { byId, h } from "../common/dom.js";

/** How long the page says that the link was copied, in milliseconds. */
const COPIED_NOTICE = 6000;

export function addSharing(playground) {
  byId("share").addEventListener("click", async () => {
    await playground.saveAddress();
    byId("shared").textContent = copyLink();
    setTimeout(() => byId("shared").replaceChildren(), COPIED_NOTICE);
  });

  const downloadResult = (name, type) => download(name, playground.results.shown.files[name], type);
  byId("html").addEventListener("click", () => downloadResult("report.html", "text/html"));
  byId("csv").addEventListener("click", () => downloadResult("summary.csv", "text/csv"));

  byId("toml").addEventListener("click", () => {
    const { name, text } = playground.scenario;
    download(`${name}.toml`, text, "application/toml");
  });
}

/** Copies the address of the page, and says what happened. */
function copyLink() {
  // The path of a file on this disk means nothing elsewhere.
  const isFile = location.protocol === "file:";

  // `navigator.clipboard` does not exist in a page that another machine serves by HTTP.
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
