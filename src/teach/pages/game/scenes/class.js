// Overlays a whole class's predictions on one chart. The teacher pastes in the students' share
// links, and the page saves the drawings in its URL.

import { byId, h } from "../../common/dom.js";
import { counted } from "../../common/format.js";
import { Chart, describeChart } from "../chart.js";
import { decodeDrawing, eachSecond, scoreDrawing, trueLine } from "../drawing.js";
import { button, go, lead, offer, quietButton, say } from "../stage.js";
import { MINUTE } from "../trial.js";

/** Beyond this many drawings, the curves blur together. */
const MAX_DRAWINGS = 60;

/** Matches a share link, even if a chat app or form has percent-encoded its `#` and `/`. */
const LINK_PATTERN = /(?:#|%23)change(?:\/|%2F)([\w-]+)/gi;

/** The most recently pasted codes, kept so the teacher can leave the scene and come back. */
let classCodes = [];

export function playClass(scene) {
  let chart = null;
  let isRevealed = false;

  if (scene.data) classCodes = scene.data.split(",").filter(decodeDrawing);
  const field = h("textarea", {
    id: "links",
    rows: 2,
    placeholder: "Paste links here",
    "aria-label": "Links to drawings",
  });
  field.value = classCodes.map((code) => `#change/${code}\n`).join("");

  function show() {
    classCodes = extractCodes(field.value);
    const codes = classCodes.slice(0, MAX_DRAWINGS);
    history.replaceState(null, "", codes.length > 0 ? `#class/${codes.join(",")}` : "#class");

    const drawings = codes.map(decodeDrawing);
    paintClass(chart, drawings, isRevealed);
    showClassSummary(drawings, isRevealed);
    byId("truth").textContent = isRevealed ? "Hide the answer" : "Show the answer";
  }

  function toggleTruth() {
    isRevealed = !isRevealed;
    show();
  }

  field.addEventListener("input", show);
  byId("extra").append(field);
  lead(field);
  offer(
    button("truth", "", toggleTruth),
    quietButton("next", "Ask everyone", () => go("rain")),
  );
  scene.onLayout(() => {
    chart = new Chart();
    show();
  });
}

/** Extracts the unique, valid drawing codes from text such as a chat log or form responses. */
function extractCodes(text) {
  const codes = new Set();
  for (const [, code] of text.matchAll(LINK_PATTERN)) {
    if (decodeDrawing(code)) codes.add(code);
  }
  return [...codes];
}

function median(values) {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return (sorted[Math.floor(middle)] + sorted[Math.ceil(middle)]) / 2;
}

function showClassSummary(drawings, isRevealed) {
  let headline = counted(drawings.length, "drawing");
  describeChart(`${headline} of the share of dogs over two minutes`);
  if (classCodes.length > drawings.length) {
    headline = `The first ${drawings.length} of ${classCodes.length} drawings`;
  }

  if (drawings.length === 0) {
    say("What does your class expect?", "Everyone draws and sends you the link.");
  } else if (isRevealed) {
    const points = drawings.map(scoreDrawing);
    const best = Math.max(...points);
    say(headline, `Dotted: the answer. Median ${Math.round(median(points))} points, best ${best}.`);
  } else {
    say(headline, "How many see the dog? The thick line is the median.");
  }
}

function paintClass(chart, drawings, isRevealed) {
  chart.clear();

  if (drawings.length > 0) {
    const opacity = Math.max(0.3, 1 / Math.sqrt(drawings.length));
    for (const drawing of drawings) {
      chart.stroke(drawing.entries(), { color: "dog", width: 2.5, opacity });
    }
    chart.line(eachSecond((time) => median(drawings.map((drawing) => drawing[time]))));
  }

  if (isRevealed) chart.line(trueLine(MINUTE), { width: 6, dashes: [1, 12] });
}
