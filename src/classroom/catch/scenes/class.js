// The drawings of a class on one picture. The teacher pastes their links; the address of the page then keeps them.

/** More lines would merge into a surface. */
const MOST_DRAWINGS = 60;

/** The different codes in any text with links, such as a chat or a column of a form. */
function codesIn(text) {
  const links = text.matchAll(/(?:#|%23)change(?:\/|%2F)([\w-]+)/gi);
  return [...new Set([...links].map(([, code]) => code))].filter(drawingOf);
}

function median(values) {
  const sorted = values.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1] + sorted[sorted.length >> 1]) / 2;
}

function playClass(scene) {
  let chart;
  let isRevealed = false;
  const field = h("textarea", {
    id: "links",
    rows: 2,
    placeholder: "Paste links here",
    "aria-label": "Links to drawings",
  });
  field.value = scene.data
    .split(",")
    .filter(drawingOf)
    .map((code) => `#change/${code}\n`)
    .join("");
  const reveal = () => {
    isRevealed = !isRevealed;
    show();
  };
  const show = () => {
    const found = codesIn(field.value);
    const codes = found.slice(0, MOST_DRAWINGS);
    const drawings = codes.map(drawingOf);
    history.replaceState(null, "", codes.length > 0 ? `#class/${codes}` : "#class");
    paintClass(chart, drawings, isRevealed);
    const points = drawings.map(pointsOf);
    const headline =
      found.length > codes.length
        ? `The first ${codes.length} of ${found.length} drawings`
        : counted(codes.length, "drawing");
    if (codes.length === 0) say("What does your class expect?", "Everybody draws, and sends you the link.");
    else if (isRevealed)
      say(headline, `Dotted: the truth. Median ${Math.round(median(points))} points, best ${Math.max(...points)}.`);
    else say(headline, "How many see the dog? The thick line is the median.");
    describeChart(`${counted(codes.length, "drawing")} of the share of dogs over two minutes`);
    byId("truth").textContent = isRevealed ? "Hide the truth" : "Show the truth";
  };
  field.addEventListener("input", show);
  byId("extra").append(field);
  lead(field);
  offer(
    button("", reveal, { id: "truth" }),
    quietButton("Ask everyone", () => go("rain")),
  );
  scene.onLayout(() => {
    chart = new Chart();
    show();
  });
}

function paintClass(chart, drawings, isRevealed) {
  chart.clear();
  const opacity = Math.max(0.3, 1 / Math.sqrt(drawings.length));
  for (const drawing of drawings) chart.stroke(drawing.entries(), { colour: "dog", width: 2.5, opacity });
  if (drawings.length > 0) chart.line(eachSecond((time) => median(drawings.map((drawing) => drawing[time]))));
  if (isRevealed)
    chart.line(
      eachSecond((time) => shareOfDogs(time, MINUTE)),
      { width: 6, dashes: [1, 12] },
    );
}
