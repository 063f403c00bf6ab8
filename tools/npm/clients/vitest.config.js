import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

export default defineConfig({
  plugins: [cloudflareTest({ wrangler: { configPath: "wrangler.toml" } })],
  test: {
    globalSetup: "edgelag/vitest/setup",
    // Run serially, because all test files share the main edgelag session.
    fileParallelism: false,
    testTimeout: 60_000,
    // Pre-bundle Remix, since workerd can't load the package's CommonJS modules directly.
    deps: { optimizer: { ssr: { enabled: true, include: ["@remix-run/cloudflare"] } } },
  },
});
