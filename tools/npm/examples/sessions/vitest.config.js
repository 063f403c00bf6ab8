import { cloudflareTest } from "@cloudflare/vitest-plugin";
import { defineConfig } from "vitest/config";

export default defineConfig(({ mode }) => ({
  plugins: [
    cloudflareTest({
      wrangler: { configPath: mode === "fixed" ? "wrangler.fixed.toml" : "wrangler.toml" },
    }),
  ],
}));
