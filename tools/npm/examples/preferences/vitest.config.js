// Runs the tests in workerd. Without this file, preferences.test.js runs in Node.js.
import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

export default defineConfig({
  plugins: [cloudflareTest({ wrangler: { configPath: "./wrangler.toml", environment: "stale" } })],
  test: { globalSetup: "edgelag/vitest/setup" },
});
