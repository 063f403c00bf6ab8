// `edgelag/vitest` in Cloudflare's Vitest integration. workerd cannot start programs, so
// vitest-setup.js does that.
import { inject } from "vitest";
import { sessionOfTest } from "./vitest-session.js";

/** @param {import("./vitest.js").Options} options */
export async function staleKV({ scenario, args, ...options } = {}) {
  const url = inject("edgelagUrl");
  if (!url) {
    throw new Error(
      'add this to your Vitest configuration: test: { globalSetup: "edgelag/vitest/setup" }',
    );
  }
  if (scenario || args) {
    throw new Error(
      "in workerd, staleKV() cannot start a server. Run edgelag serve, and set EDGELAG_URL.",
    );
  }

  return sessionOfTest(() => url, options);
}
