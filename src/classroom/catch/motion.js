// Time on the screen. With reduced motion, each movement ends at once.

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** Counts calls of `stopMotion`; a movement belongs to one value. */
let motionNumber = 0;

/** Ends all movements. Their promises never resolve, so the story that awaits them ends, too. */
function stopMotion() {
  motionNumber += 1;
  for (const flying of document.querySelectorAll(".flying")) flying.remove();
}

/** Calls `step` with the seconds since the last frame, for as long as it returns true. */
function eachFrame(step) {
  const number = motionNumber;
  let last = performance.now();
  const frame = (now) => {
    // A tab in the background gets no frames; it continues where it was.
    const elapsed = clamp((now - last) / 1000, 0, 0.1);
    last = now;
    if (number === motionNumber && step(elapsed)) requestAnimationFrame(frame);
  };
  requestAnimationFrame(frame);
}

/** Calls `show` with values that move from `from` to exactly `to` within `duration` seconds. */
async function glide(from, to, duration, show) {
  let part = 0;
  if (!reducedMotion.matches)
    await new Promise((resolve) =>
      eachFrame((elapsed) => {
        part += elapsed / duration;
        if (part < 1) show(from + (to - from) * part * part * (3 - 2 * part));
        else resolve();
        return part < 1;
      }),
    );
  show(to);
}

function pause(duration) {
  return glide(0, 1, duration, () => {});
}
