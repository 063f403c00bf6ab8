// Delta debugging: finds few stale reads that still make the suite fail.
// Source: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input", IEEE TSE 28(2), 2002.

/**
 * Shrinks `ids`, with which the suite fails, in at most `maxRuns` calls of `attempt(subset)`. That resolves to the ids
 * that occurred if the suite failed, and otherwise to `undefined`. The suite must pass without any.
 * Resolves to `{ ids, isMinimal }`; minimal means that the suite passes if any one of them is left out.
 */
export async function shrink(ids, attempt, maxRuns) {
  const tried = new Set();
  let parts = 2;
  while (ids.length > 1) {
    const edge = (at) => Math.floor((at * ids.length) / parts);
    const chunks = Array.from({ length: parts }, (_, at) => ids.slice(edge(at), edge(at + 1)));
    const complements = chunks.map((chunk) => ids.filter((id) => !chunk.includes(id)));
    let smaller;
    for (const subset of [...chunks, ...complements]) {
      if (tried.has(JSON.stringify(subset))) continue;
      if (tried.size === maxRuns) return { ids, isMinimal: false };
      tried.add(JSON.stringify(subset));
      smaller = await attempt(subset);
      if (!smaller) continue;
      parts = chunks.includes(subset) ? 2 : Math.max(parts - 1, 2);
      break;
    }
    if (!smaller && parts === ids.length) break;
    ids = smaller ?? ids;
    parts = Math.min(smaller ? parts : 2 * parts, ids.length);
  }
  return { ids, isMinimal: true };
}
