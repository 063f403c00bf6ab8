// Preferences of users: GET /USER returns them, PUT /USER changes some of them. In the older
// service-worker syntax.
addEventListener("fetch", (/** @type {any} */ event) => event.respondWith(answer(event.request)));

async function answer(request) {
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
