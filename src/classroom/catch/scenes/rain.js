// A thousand readers fall on the drawing, and sort themselves into the true line.

/** Seconds: until the last reader starts, of one fall, and for drawing the true line. */
const [SHOWER, FALL, REVEAL] = [6.5, 0.42, 1.1];

function playRain(scene) {
  const { drawing, friend } = player;
  const landing = ({ time }) => drawing?.[Math.round(time)] ?? 0.5;
  // Slow at first, so that the player can follow single readers.
  const startedBy = (time) => Math.floor(READERS * clamp(time / SHOWER, 0, 1) ** 2);
  const end = SHOWER + FALL;
  let clock = reducedMotion.matches ? end + REVEAL : 0;
  let [chart, readers] = [];

  const paint = () => {
    chart.clear();
    if (clock < 1.2) chart.seats(drawing, 0.3 - clock / 4);
    for (let index = startedBy(clock - FALL); index < startedBy(clock); index += 1) {
      const reader = readers.all[index];
      const part = clamp((clock - SHOWER * Math.sqrt((index + 1) / READERS)) / FALL, 0, 1);
      chart.dot(chart.timeOf(reader.column), 1 - (1 - landing(reader)) * part ** 2, chart.seat * 0.22, "soft");
    }
    readers.paint();
    const shown = clamp((clock - end) / REVEAL, 0, 1) * (SPAN + 1);
    chart.line(eachSecond((time) => shareOfDogs(time, MINUTE)).slice(0, shown), TRUE_LINE);
    if (friend && clock >= end) chart.line(friend, { colour: "soft", width: 4, dashes: [12, 9] });
    if (drawing) chart.line(drawing);
    if (friend && clock >= end) nameLine(chart, friend, "friend", 50, 100);
    if (drawing && clock >= end) nameLine(chart, drawing, "you", 12, 50);
  };

  say("1,000 people look.");
  describeChart("Result: half of the people see the dog after 30 seconds, all after 60. It is a straight line.");
  scene.onLayout(() => {
    chart = new Chart();
    readers = new Readers(chart, MINUTE);
    readers.seat(startedBy(clock - FALL));
    paint();
  });
  scene.listen(byId("plot"), "click", () => (clock = Math.max(clock, end)));
  eachFrame((elapsed) => {
    clock += elapsed;
    readers.seat(startedBy(clock - FALL), landing);
    const isMoving = readers.move(elapsed);
    paint();
    if (clock >= end && !byId("next")) showPoints();
    return isMoving || clock < end + REVEAL;
  });
}

function showPoints() {
  const { drawing, friend } = player;
  if (!drawing) say("A straight line!");
  else if (friend) say(`You ${pointsOf(drawing)}, your friend ${pointsOf(friend)}.`, "The truth is a straight line!");
  else say(`${pointsOf(drawing)} of 100 points`, "The truth is a straight line!");
  offer(nextButton("Make it faster", "keep"), drawing && quietButton("Share", sendDrawing, { id: "send" }));
}

/** Writes a name where a drawing is farthest from the true line between two times, on the side away from that. */
function nameLine(chart, drawing, name, from, to) {
  const error = (time) => drawing[time] - shareOfDogs(time, MINUTE);
  let time = from;
  for (let at = from; at <= to; at += 1) if (Math.abs(error(at)) > Math.abs(error(time))) time = at;
  const isBelow = error(time) < 0;
  const y = clamp(chart.y(drawing[time]) + (isBelow ? 18 : -18), chart.y(1), chart.y(0));
  chart.text(name, chart.x(time) + (isBelow ? 10 : -10), y, isBelow ? "left" : "right", "ink");
}
