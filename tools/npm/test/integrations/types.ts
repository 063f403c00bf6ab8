// Checks that our type declarations are compatible with the output of `wrangler types`.
import { startServer } from "edgelag";
import { staleKV } from "edgelag/vitest";

const { paris, at, advance, why } = await staleKV({ args: ["--seed", "7"] });
export const namespaces: KVNamespace[] = [paris, at("Lima", "SESSIONS")];
export const texts: string[] = [await why(), (await startServer()).url];
// @ts-expect-error: a namespace is not `any`.
paris.set("key", "value");
// @ts-expect-error: the time is a number.
advance("1min");
