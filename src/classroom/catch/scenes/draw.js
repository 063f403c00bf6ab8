// The player draws a prediction, with a pointer or with seven sliders.

/** Seconds between two sliders. */
const KNOT_DISTANCE = 20;

/** A stroke over fewer seconds is a slip of the finger. */
const SHORTEST_STROKE = 12;

function playDraw(scene) {
  let chart;
  let drawing = null;
  const knots = Array.from({ length: SPAN / KNOT_DISTANCE + 1 }, (_, index) => {
    const label = `Percent who see the dog ${index * KNOT_DISTANCE} seconds after the change`;
    return h("input", { type: "range", step: 5, value: 0, "aria-orientation": "vertical", "aria-label": label });
  });
  const paint = () => {
    chart.clear();
    chart.seats(drawing, 0.35);
    if (drawing) chart.line(drawing);
    const knot = knots.indexOf(document.activeElement);
    if (knot >= 0) paintKnot(chart, knot * KNOT_DISTANCE, knots[knot].value);
    else if (!drawing) paintHand(chart);
  };
  const accept = (complete) => {
    player.drawing = drawing = complete;
    for (const [index, knot] of knots.entries()) knot.value = 100 * drawing[index * KNOT_DISTANCE];
    if (!byId("next")) offer(nextButton("Ask everyone", "rain"), quietButton("Share", sendDrawing, { id: "send" }));
    paint();
  };
  for (const knot of knots) {
    knot.addEventListener("input", () => accept(drawingThrough(knots.map(({ value }) => value / 100))));
    for (const event of ["focus", "blur"]) scene.listen(knot, event, paint);
  }

  let last = null;
  const extend = (event) => {
    const [time, share] = chart.valuesAt(event);
    const [lastTime, lastShare] = last ?? [time, share];
    drawing ??= eachSecond(() => null);
    for (let at = Math.min(time, lastTime); at <= Math.max(time, lastTime); at += 1)
      drawing[at] = at === time ? share : lastShare + ((share - lastShare) * (at - lastTime)) / (time - lastTime);
    last = [time, share];
    paint();
  };
  const lift = () => {
    if (!last) return;
    last = null;
    if (drawing.filter((share) => share !== null).length >= SHORTEST_STROKE) return accept(withoutGaps(drawing));
    drawing = null;
    paint();
  };
  scene.listen(byId("plot"), "pointerdown", extend);
  scene.listen(window, "pointermove", (event) => last && extend(event));
  for (const event of ["pointerup", "pointercancel"]) scene.listen(window, event, lift);

  say("Draw how many see the dog.", player.friend ? "Your turn." : "");
  describeChart("Time since the change across, share of dogs up. Draw with a pointer, or use the seven sliders.");
  byId("knots").append(...knots);
  scene.onLayout(() => {
    chart = new Chart();
    paint();
  });
  lead(knots[0]);
  eachFrame(() => {
    if (!drawing) paint();
    return !reducedMotion.matches && !byId("next");
  });
}

/** The sliders are invisible; this shows the slider that has the focus. */
function paintKnot(chart, time, percentage) {
  const share = percentage / 100;
  chart.dot(time, share, 14, "ink");
  chart.dot(time, share, 10, "sea");
  const isRight = time > SPAN / 2;
  const y = chart.y(share) + (share > 0.9 ? 22 : -18);
  chart.text(`${percentage} %`, chart.x(time) + (isRight ? -20 : 20), y, isRight ? "right" : "left", "ink");
}

/** A stroke that shows how to draw. It is a wave, so that it suggests no answer. */
function paintHand(chart) {
  const part = reducedMotion.matches ? 0.7 : Math.min(1, ((performance.now() / 2800) % 1) * 1.3);
  const shares = Array.from({ length: 1 + 36 * part }, (_, time) => 0.18 + 0.1 * Math.sin(time / 7.5));
  chart.line(shares, { width: 4, opacity: 0.75 });
  chart.dot(shares.length - 1, shares.at(-1), 12, "ink");
}
