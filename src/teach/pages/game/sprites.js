// Sprites for the 1,000 readers: simplified glyphs that stay legible at small sizes.

import { h } from "../common/dom.js";

/** Width and height of the paths' coordinate space. */
const SHAPE_SIZE = 24;

/** Smaller sprites omit the eyes and nose, which would blur together. */
const MIN_DETAIL_PIXELS = 18;

const SHAPES = {
  cat: [
    {
      color: "cat",
      path: "M2.3 2.3Q3 1.5 3.8 2.2L8.8 6.8Q12 6 15.2 6.8L20.2 2.2Q21 1.5 21.7 2.3Q23.4 9 22.2 14Q20.5 21.8 12 21.8Q3.5 21.8 1.8 14Q.6 9 2.3 2.3Z",
    },
    {
      color: "dark",
      isDetail: true,
      path: "M6.2 13.2a1.7 2.3 0 1 0 3.4 0a1.7 2.3 0 1 0-3.4 0M14.4 13.2a1.7 2.3 0 1 0 3.4 0a1.7 2.3 0 1 0-3.4 0M10.6 16.6h2.8L12 18.2z",
    },
  ],
  dog: [
    {
      color: "dog",
      path: "M6.5 4Q12 .6 17.5 4Q19.6 9 19.1 14.5Q17.8 22.3 12 22.3Q6.2 22.3 4.9 14.5Q4.4 9 6.5 4Z",
    },
    {
      color: "dog-ears",
      path: "M7.3 2.8Q1.4 1.9 .7 10.5Q.4 18 3.8 18Q6.7 17.4 6.9 10.5Q7.1 7 8.7 4.6ZM16.7 2.8Q22.6 1.9 23.3 10.5Q23.6 18 20.2 18Q17.3 17.4 17.1 10.5Q16.9 7 15.3 4.6Z",
    },
    {
      color: "dark",
      isDetail: true,
      path: "M9.3 15.2a2.7 2.1 0 1 0 5.4 0a2.7 2.1 0 1 0-5.4 0M8.3 10.3a1.2 1.4 0 1 0 2.4 0a1.2 1.4 0 1 0-2.4 0M13.3 10.3a1.2 1.4 0 1 0 2.4 0a1.2 1.4 0 1 0-2.4 0",
    },
  ],
  wait: [
    {
      color: "soft",
      path: "M5 2H19V4.5H17.5Q17.5 9.5 13.5 12Q17.5 14.5 17.5 19.5H19V22H5V19.5H6.5Q6.5 14.5 10.5 12Q6.5 9.5 6.5 4.5H5Z",
    },
  ],
};

const COLOR_NAMES = ["sea", "ink", "soft", "rule", "cat", "dog", "dog-ears", "dark"];

/** Resolves CSS colors for the current theme, since a canvas can't evaluate `light-dark()`. */
export function resolveInks() {
  const probe = h("i");
  document.body.append(probe);

  const colors = {};
  for (const name of COLOR_NAMES) {
    probe.style.color = `var(--${name})`;
    colors[name] = getComputedStyle(probe).color;
  }
  probe.remove();
  return colors;
}

/** Prerenders each shape to its own square canvas, `size` device pixels wide. */
export function paintSprites(size, colors) {
  const sprites = {};
  for (const [name, parts] of Object.entries(SHAPES)) {
    sprites[name] = h("canvas", { width: size, height: size });
    const context = sprites[name].getContext("2d");
    context.scale(size / SHAPE_SIZE, size / SHAPE_SIZE);

    for (const { path, color, isDetail } of parts) {
      if (isDetail && size < MIN_DETAIL_PIXELS) continue;
      context.fillStyle = colors[color];
      context.fill(new Path2D(path));
    }
  }
  return sprites;
}
