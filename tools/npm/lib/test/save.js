// Saves output without overwriting existing files.
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";

/**
 * Writes `text` to `file` and returns the path used. If a.svg already exists, tries a.2.svg,
 * a.3.svg, and so on.
 */
export function saveUnderFreeName(file, text) {
  const { dir, name, ext } = parse(file);
  mkdirSync(dir || ".", { recursive: true });

  for (let number = 1; ; number++) {
    const path = number === 1 ? file : join(dir, `${name}.${number}${ext}`);
    if (writeNew(path, text)) return path;
  }
}

/** Writes a new file, or returns false if `path` exists. Removes the partial file on error. */
function writeNew(path, text) {
  let descriptor;
  try {
    descriptor = openSync(path, "wx");
  } catch (error) {
    if (error.code === "EEXIST") return false;
    throw error;
  }

  try {
    writeFileSync(descriptor, text);
    return true;
  } catch (error) {
    rmSync(path);
    throw error;
  } finally {
    closeSync(descriptor);
  }
}
