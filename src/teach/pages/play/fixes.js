// Offers the fixes of `edgelag why` as buttons. See src/teach/playground/fixes.rs.

import { h } from "../common/dom.js";

const FIX_NOTES = { pass: "meets the SLO", fail: "misses the SLO" };

/**
 * Shows a button in `host` that tests the fixes, and then a button for each. `test()` resolves to the
 * engine's response, or null if it was canceled. `onApply(fix)` receives the chosen one.
 */
export function offerFixes(host, { test, onApply }) {
  const onclick = async () => {
    start.disabled = true;
    const response = await test();
    start.disabled = false;
    if (!response || !start.isConnected) return;

    host.replaceChildren(...fixButtons(response, onApply));
    host.querySelector("button")?.focus();
  };
  const start = h("button", { type: "button", id: "find-fixes", onclick }, "Find fixes");
  host.replaceChildren(start);
}

function fixButtons({ failure, fixes }, onApply) {
  if (failure) return [h("p", { class: "notice" }, failure)];
  if (fixes.length === 0) return [h("p", { class: "fine" }, "There is no fix to try.")];

  const buttons = fixes.map((fix) => {
    const { name, is_best, status } = fix;
    const notes = [is_best && "best", FIX_NOTES[status]].filter(Boolean).join(", ");
    const onclick = () => onApply(fix);
    return h("button", { type: "button", onclick }, name, notes && h("small", {}, ` (${notes})`));
  });
  return [h("b", {}, "Try a fix:"), ...buttons];
}
