// Runs the tests in workerd. Without this file, preferences.test.js runs in Node.js.
import { existsSync } from "node:fs";
import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

// In a checkout, the linked package has no program of its own, so use the checkout's build.
const build = `${import.meta.dirname}/../../../../target/release/edgelag`;
if (existsSync(build)) process.env.EDGELAG_BINARY ??= build;

export default defineConfig({
  plugins: [cloudflareTest({ wrangler: { configPath: "./wrangler.toml", environment: "stale" } })],
  test: { globalSetup: "edgelag/vitest/setup" },
});
