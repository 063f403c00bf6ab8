// Type stubs for Worker-only globals and for packages that only the integration tests install.

declare module "@cloudflare/*";
declare module "@hono-rate-limiter/*";
declare module "@opennextjs/*";
declare module "@react-router/*";
declare module "@remix-run/*";
declare module "better-auth/*";
declare module "cloudflare*";
declare module "hono*";
declare module "unstorage*";
declare module "vitest*";
declare module "wrangler";

declare var MY_KV_NAMESPACE: any;
