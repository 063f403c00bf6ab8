// The `edgelag/vitest` entry point for Cloudflare's Vitest integration. workerd can't spawn
// processes, so vitest-setup.js starts the server.
import { inject } from "vitest";
import { openTestSession } from "./vitest-session.js";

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

  return openTestSession(() => url, options);
}
