// Runs the tests in workerd. Without this file, preferences.test.js runs in Node.js.
import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

// This example links the package from the checkout, so it also uses the checkout's build.
process.env.EDGELAG_BINARY ??= `${import.meta.dirname}/../../../../target/release/edgelag`;

export default defineConfig({
  plugins: [cloudflareTest({ wrangler: { configPath: "./wrangler.toml", environment: "stale" } })],
  test: { globalSetup: "edgelag/vitest/setup" },
});
