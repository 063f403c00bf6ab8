// Projects the world map so that every city fits on the stage.

import { equalEarth } from "../common/globe.js";
import { LOCATIONS } from "./trial.js";

/** Aspect ratio (width / height) below which the map uses the portrait layout. */
const PORTRAIT_RATIO = 1.25;

/** Returns a function that maps longitude and latitude to pixels on a stage of the given size. */
export function projection(width, height) {
  const { project, marginX, marginY, middle } = mapStyle(width, height);
  const [west] = project(LOCATIONS.SFO.longitude, LOCATIONS.SFO.latitude);
  const [east] = project(LOCATIONS.SYD.longitude, -20);
  const [, south] = project(0, -35);
  const [, north] = project(0, 52);

  const scaleX = (width - marginX) / (east - west);
  const scaleY = (height - marginY) / (north - south);
  const scale = Math.min(scaleX, scaleY);

  return (longitude, latitude) => {
    const [x, y] = project(longitude, latitude);
    return [
      width / 2 + (x - (west + east) / 2) * scale,
      height * middle - (y - (south + north) / 2) * scale,
    ];
  };
}

/**
 * Picks the projection and margins. Equal Earth would shrink to a thin strip in portrait, so that
 * layout stretches the map vertically to keep cities apart.
 *
 * Each margin is the total for both sides, in pixels. `middle` is the map's center as a fraction of
 * the height. It is under 0.5 to leave room for captions and buttons below.
 */
function mapStyle(width, height) {
  if (width / height >= PORTRAIT_RATIO) {
    return { project: equalEarth, marginX: 140, marginY: Math.min(150, height / 3), middle: 0.49 };
  }
  const stretch = width < 620 ? 1.8 : 1.4;
  return { project: stretchedCylinder(stretch), marginX: 68, marginY: 70, middle: 0.44 };
}

function stretchedCylinder(stretch) {
  const degree = Math.PI / 180;
  return (longitude, latitude) => [
    0.66 * longitude * degree,
    stretch * Math.sin(latitude * degree),
  ];
}
