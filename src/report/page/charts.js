// Adds pointer, selection and zoom to the charts of the report page. It draws nothing: all marks and texts are in the SVG.

/** The pointer finds values within this distance, in CSS pixels. */
const REACH = 40;
const MAX_ZOOM = 8;

/** The colour of a mark without its brightness, because names are darker than their lines. `null` for grids and backgrounds. */
function hue(mark) {
  const colour = ["stroke", "fill"].map((name) => mark.getAttribute(name)).find((it) => /^#\w{6}$/.test(it));
  if (!colour || mark.matches("rect")) return null;
  const parts = [1, 3, 5].map((at) => parseInt(colour.slice(at, at + 2), 16));
  return Math.min(...parts) > 200 ? null : parts.map((part) => part / Math.max(...parts));
}

const isSameHue = (a, b) => a.every((part, at) => Math.abs(part - b[at]) < 0.02);
const isColourful = (mark) => Math.min(...(hue(mark) ?? [1])) < 0.7;

function centre(mark) {
  const { left, top, width, height } = mark.getBoundingClientRect();
  return [left + width / 2, top + height / 2];
}

/** Shows the text of the nearest invisible circle. Browsers do that too, but late, and not on touch screens. */
function addPointer(svg, label) {
  const hints = [...svg.querySelectorAll("circle:has(title)")];
  hints.forEach((hint) => hint.classList.add("hint"));
  const show = ({ type, clientX, clientY }) => {
    let [nearest, least] = [null, type === "mouseleave" ? 0 : REACH];
    for (const hint of hints) {
      const [x, y] = centre(hint);
      const distance = Math.hypot(x - clientX, y - clientY);
      if (distance < least) [nearest, least] = [hint, distance];
    }
    hints.forEach((hint) => hint.classList.toggle("pointed", hint === nearest));
    label.hidden = !nearest;
    if (!nearest) return;
    label.textContent = nearest.textContent;
    const [x, y] = centre(nearest);
    label.style.left = `${Math.max(0, Math.min(x + 12, document.body.clientWidth - label.offsetWidth))}px`;
    label.style.top = `${y - label.offsetHeight - 12}px`;
  };
  ["mousemove", "mouseleave"].forEach((type) => svg.addEventListener(type, show));
}

/** A click on a line, a dot or a name fades all other colours. A second click, or one beside them, shows all again. */
function addSelection(svg) {
  const marks = [...svg.children].filter((mark) => (mark.matches("text") ? isColourful(mark) : hue(mark)));
  let selected = null;
  svg.addEventListener("click", ({ clientX, clientY }) => {
    // Lines are thin and have gaps.
    const near = [0, -3, 3, -6, 6];
    const hit = near.flatMap((x) => near.map((y) => document.elementFromPoint(clientX + x, clientY + y)));
    const clicked = hit.find((mark) => marks.includes(mark));
    selected = clicked && !(selected && isSameHue(hue(clicked), selected)) ? hue(clicked) : null;
    marks.forEach((mark) => mark.classList.toggle("faded", Boolean(selected) && !isSameHue(hue(mark), selected)));
  });
}

/** Enlarges the picture around the middle of its frame, which then scrolls. */
function addZoom(frame, svg) {
  const tools = document.querySelector("template").content.firstElementChild.cloneNode(true);
  const [smaller, larger] = tools.querySelectorAll("button");
  let zoom = 1;
  const scale = (factor) => {
    const { clientWidth, clientHeight, scrollLeft, scrollTop } = frame;
    const { width } = svg.getBoundingClientRect();
    zoom *= factor;
    frame.style.maxHeight = zoom > 1 ? `${frame.offsetHeight}px` : "";
    svg.style.width = zoom > 1 ? `${width * factor}px` : "";
    frame.scrollLeft = (scrollLeft + clientWidth / 2) * factor - clientWidth / 2;
    frame.scrollTop = (scrollTop + clientHeight / 2) * factor - clientHeight / 2;
    [smaller.disabled, larger.disabled] = [zoom === 1, zoom === MAX_ZOOM];
  };
  smaller.addEventListener("click", () => scale(0.5));
  larger.addEventListener("click", () => scale(2));
  frame.after(tools);
}

const label = document.getElementById("pointed");
addEventListener("scroll", () => (label.hidden = true), true);
for (const svg of document.querySelectorAll(".picture > svg")) {
  addPointer(svg, label);
  addSelection(svg);
  addZoom(svg.parentElement, svg);
}
