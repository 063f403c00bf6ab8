// Skippable, cancelable animations. Wrap anything that makes the player wait in `animate` so they
// can skip it. Under `prefers-reduced-motion`, every tween finishes immediately.

import { byId } from "../common/dom.js";
import { clamp, interpolate } from "./geometry.js";
import { leadIfIdle } from "./stage.js";

const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** Caps the frame delta so a background tab, which gets no frames, resumes where it left off. */
const MAX_FRAME_SECONDS = 0.1;

const motion = {
  /** Incremented by `stopMotion`. Frame loops from earlier generations exit. */
  generation: 0,
  isSkipped: false,
};

/** Cancels all tweens. Their promises never settle, so code that awaits them never resumes. */
export function stopMotion() {
  motion.generation += 1;
  endAnimation();
  for (const flying of document.querySelectorAll(".flying")) flying.remove();
}

/** Cancels the current animation, then runs the async `sequence` with the Skip button showing. */
export async function animate(sequence) {
  stopMotion();
  byId("skip").hidden = false;
  leadIfIdle(byId("skip"));
  await sequence();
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

/** Fast-forwards the remaining tweens, so the animation still reaches its final state. */
function skipAnimation() {
  if (isAnimating()) motion.isSkipped = true;
}

/** Lets the player skip an animation with the Skip button, Escape, or a tap on the stage. */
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

export function shouldAnimate() {
  return !reducedMotion.matches && !motion.isSkipped;
}

/** Calls `step` every frame with the frame delta in seconds, until it returns false. */
export function eachFrame(step) {
  const { generation } = motion;
  let last = performance.now();

  function frame(now) {
    if (generation !== motion.generation) return;
    const delta = clamp((now - last) / 1000, 0, MAX_FRAME_SECONDS);
    last = now;
    if (step(delta)) requestAnimationFrame(frame);
  }
  requestAnimationFrame(frame);
}

/** Calls `render` every frame with the total elapsed seconds, ending with exactly `duration`. */
export async function elapse(duration, render) {
  if (shouldAnimate()) {
    let elapsed = 0;
    /** @type {PromiseWithResolvers<void>} */
    const { promise, resolve } = Promise.withResolvers();
    eachFrame((delta) => {
      elapsed += delta;
      if (elapsed >= duration || !shouldAnimate()) {
        resolve();
        return false;
      }
      render(elapsed);
      return true;
    });
    await promise;
  }
  render(duration);
}

/** Tweens a value over `duration` seconds with smoothstep easing, ending exactly on `to`. */
export async function glide(from, to, duration, render) {
  await elapse(duration, (elapsed) => {
    const t = elapsed / duration;
    const eased = t * t * (3 - 2 * t);
    render(t < 1 ? interpolate(from, to, eased) : to);
  });
}

export function pause(duration) {
  return elapse(duration, () => {});
}
