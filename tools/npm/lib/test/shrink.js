// Most stale reads in a failing run are harmless. Delta debugging isolates the ones that matter.
// Source: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE
// 28(2), 2002.

/**
 * Minimizes the failing set `ids` using at most `maxRuns` attempts. The empty set must pass.
 *
 * `attempt(subset)` resolves to the IDs that were actually stale if the suite fails, or `undefined`
 * if it passes. Returns `{ ids, isMinimal }`, where `isMinimal` means 1-minimal: removing any
 * single ID makes the suite pass.
 */
export async function shrink(ids, attempt, maxRuns) {
  const tried = new Set();
  let parts = 2;

  while (ids.length > 1) {
    const chunks = split(ids, parts);
    const complements = chunks.map((chunk) => ids.filter((id) => !chunk.includes(id)));

    let smaller;
    for (const subset of [...chunks, ...complements]) {
      const name = JSON.stringify(subset);
      if (tried.has(name)) continue;
      if (tried.size === maxRuns) return { ids, isMinimal: false };
      tried.add(name);

      smaller = await attempt(subset);
      if (smaller) {
        parts = chunks.includes(subset) ? 2 : Math.max(parts - 1, 2);
        break;
      }
    }

    if (smaller) {
      ids = smaller;
    } else if (parts < ids.length) {
      parts *= 2;
    } else {
      break;
    }
    parts = Math.min(parts, ids.length);
  }
  return { ids, isMinimal: true };
}

/** Splits `items` into `parts` contiguous chunks of nearly equal size. */
function split(items, parts) {
  const start = (part) => Math.floor((part * items.length) / parts);
  return Array.from({ length: parts }, (_, part) => items.slice(start(part), start(part + 1)));
}
