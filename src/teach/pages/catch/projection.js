// From longitude and latitude to pixels, so that all cities fit into the stage.

import { equalEarth } from "../common/globe.js";
import { LOCATIONS } from "./trial.js";

/** A stage with a lower ratio of width to height is upright. */
const UPRIGHT_RATIO = 1.25;

/** A function from longitude and latitude to a point in a stage of this size. */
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
 * Equal Earth would be a flat strip on an upright screen. A stretched map keeps cities apart.
 *
 * Margins are in pixels, for both sides together. `middle` is a part of the height; words and
 * buttons need room below the map.
 */
function mapStyle(width, height) {
  if (width / height >= UPRIGHT_RATIO) {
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
