// A user preferences API in the legacy service worker syntax. GET /USER returns the preferences,
// and PUT /USER merges in changes.
addEventListener("fetch", (/** @type {any} */ event) => event.respondWith(handle(event.request)));

async function handle(request) {
  const userId = decodeURIComponent(new URL(request.url).pathname.slice(1));
  const stored = await MY_KV_NAMESPACE.get(userId);
  if (request.method === "PUT") {
    const preferences = { ...JSON.parse(stored ?? "{}"), ...(await request.json()) };
    await MY_KV_NAMESPACE.put(userId, JSON.stringify(preferences));
    return Response.json(preferences);
  }
  if (stored === null) return new Response("User not found\n", { status: 404 });
  return new Response(stored, { headers: { "Content-Type": "application/json" } });
}
