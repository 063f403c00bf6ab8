// Time on the screen. Whatever the player would have to wait for runs in `animate`, and can be
// skipped. With reduced motion, each movement ends at once.

import { byId } from "../common/dom.js";
import { clamp, interpolate } from "./geometry.js";
import { leadIfIdle } from "./stage.js";

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** A tab in the background gets no frames; it continues where it was. */
const LONGEST_FRAME_SECONDS = 0.1;

const motion = {
  /** Counts calls of `stopMotion`; a movement belongs to one value. */
  number: 0,
  isSkipped: false,
};

/** Ends all movements. Their promises never resolve, so the animation that awaits them ends too. */
export function stopMotion() {
  motion.number += 1;
  endAnimation();
  for (const flying of document.querySelectorAll(".flying")) flying.remove();
}

/** Runs an asynchronous function that awaits movements, in place of the previous one. */
export async function animate(movements) {
  stopMotion();
  byId("skip").hidden = false;
  leadIfIdle(byId("skip"));
  await movements();
  endAnimation();
}

function endAnimation() {
  motion.isSkipped = false;
  byId("skip").blur();
  byId("skip").hidden = true;
}

function isAnimating() {
  return !byId("skip").hidden;
}

/** Lets the remaining movements of the animation end at once, so that its result is the same. */
function skipAnimation() {
  if (isAnimating()) motion.isSkipped = true;
}

/** The button, Escape, and a tap on the picture all skip. */
export function listenForSkips() {
  byId("skip").addEventListener("click", skipAnimation);
  addEventListener("keydown", (event) => {
    if (event.key === "Escape") skipAnimation();
  });

  const skipInsteadOfTap = (event) => {
    if (!isAnimating()) return;
    event.stopPropagation();
    skipAnimation();
  };
  byId("stage").addEventListener("click", skipInsteadOfTap, { capture: true });
}

export function isMotionWanted() {
  return !reducedMotion.matches && !motion.isSkipped;
}

/** Calls `step` with the seconds since the last frame, for as long as it returns true. */
export function eachFrame(step) {
  const { number } = motion;
  let last = performance.now();

  function frame(now) {
    if (number !== motion.number) return;
    const elapsed = clamp((now - last) / 1000, 0, LONGEST_FRAME_SECONDS);
    last = now;
    if (step(elapsed)) requestAnimationFrame(frame);
  }
  requestAnimationFrame(frame);
}

/** Calls `show` in each frame with the seconds that have passed, and last with `duration`. */
export async function elapse(duration, show) {
  if (isMotionWanted()) {
    let passed = 0;
    await new Promise((resolve) => {
      eachFrame((elapsed) => {
        passed += elapsed;
        if (passed >= duration || !isMotionWanted()) {
          resolve();
          return false;
        }
        show(passed);
        return true;
      });
    });
  }
  show(duration);
}

/** Calls `show` with values that move from `from` to exactly `to`, slowly at both ends. */
export async function glide(from, to, duration, show) {
  await elapse(duration, (passed) => {
    const part = passed / duration;
    const eased = part * part * (3 - 2 * part);
    show(part < 1 ? interpolate(from, to, eased) : to);
  });
}

export function pause(duration) {
  return elapse(duration, () => {});
}
