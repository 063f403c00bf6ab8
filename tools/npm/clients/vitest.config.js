import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

export default defineConfig({
  plugins: [cloudflareTest({ wrangler: { configPath: "wrangler.toml" } })],
  test: {
    globalSetup: "edgelag/vitest/setup",
    // All files use the main session.
    fileParallelism: false,
    testTimeout: 60_000,
    // workerd cannot load its CommonJS modules unless they are bundled.
    deps: { optimizer: { ssr: { enabled: true, include: ["@remix-run/cloudflare"] } } },
  },
});
