// Delta debugging: finds few stale reads that still make the suite fail.
// Source: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE
// 28(2), 2002.

/**
 * Shrinks `ids`, with which the suite fails, in at most `maxRuns` calls of `attempt(subset)`. That
 * resolves to the ids that occurred if the suite failed, and otherwise to `undefined`. The suite
 * must pass without any. Resolves to `{ ids, isMinimal }`; minimal means that the suite passes if
 * any one of them is left out.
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

/** Splits a list into this many parts of nearly equal length. */
function split(items, parts) {
  const start = (part) => Math.floor((part * items.length) / parts);
  return Array.from({ length: parts }, (_, part) => items.slice(start(part), start(part + 1)));
}
