// A user preferences API as an ES module. GET /USER reads them, and PUT /USER merges in changes.
export default {
  async fetch(request, env) {
    const userId = decodeURIComponent(new URL(request.url).pathname.slice(1));
    const stored = await env.MY_KV_NAMESPACE.get(userId);
    if (request.method === "PUT") {
      const preferences = { ...JSON.parse(stored ?? "{}"), ...(await request.json()) };
      await env.MY_KV_NAMESPACE.put(userId, JSON.stringify(preferences));
      return Response.json(preferences);
    }
    if (stored === null) return new Response("User not found\n", { status: 404 });
    return new Response(stored, { headers: { "Content-Type": "application/json" } });
  },
};
