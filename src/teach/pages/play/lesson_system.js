// Draws a lesson's system as a chain of stages. See src/teach/playground/lessons/system.rs.

import { h, s } from "../common/dom.js";

const PERSON_ICON = "M12 3a4 4 0 1 0 0 8a4 4 0 1 0 0-8M4 21c0-9 16-9 16 0Z";

/** Outlines on a 24 × 24 grid, by the kind of stage. */
const STAGE_ICONS = {
  readers: PERSON_ICON,
  writers: PERSON_ICON,
  cache: "M4 5h16v14H4ZM13 8l-4 5h6l-4 4",
  replicas: "M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0",
};

export function lessonSystem(chains) {
  return h("figure", { class: "system", "aria-label": "The system" }, chains.flatMap(systemChain));
}

function systemChain({ name, stages, faults }) {
  return [
    name && h("b", {}, name),
    h("ol", {}, stages.map(systemStage)),
    ...faults.map((fault) => h("p", { class: "fault" }, `Then: ${fault}`)),
  ];
}

function systemStage({ kind, title, details, nodes }) {
  const items = nodes.map(({ name, has_fault }) => {
    const icon = s(
      "svg",
      { viewBox: "0 0 24 24", "aria-hidden": "true" },
      s("path", { d: STAGE_ICONS[kind] }),
    );
    return h("li", { class: has_fault && "fault" }, icon, name);
  });

  const heading = h("div", {}, h("b", {}, title), details && h("small", {}, details));
  return h("li", { class: kind }, heading, h("ul", {}, items));
}
