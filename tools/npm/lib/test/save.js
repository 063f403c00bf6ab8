// Writes files without replacing any.
import { closeSync, mkdirSync, openSync, rmSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";

/**
 * Writes `text` to `file`, such as a.svg, or else to the first free one of a.2.svg, a.3.svg …
 * Returns the path.
 */
export function saveUnderFreeName(file, text) {
  const { dir, name, ext } = parse(file);
  mkdirSync(dir || ".", { recursive: true });

  for (let number = 1; ; number++) {
    const path = number === 1 ? file : join(dir, `${name}.${number}${ext}`);
    if (writeNew(path, text)) return path;
  }
}

/** Returns false if the name is taken. After a failure, no part of the file remains. */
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
