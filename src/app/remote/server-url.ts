/**
 * A request's URL has two parts: the server, which may have a path of its own, and the route. For
 * example, `https://proxy/prefix/cairn/v1/me` is the route `/cairn/v1/me` on the server
 * `https://proxy/prefix`. `routeUrl` joins the parts. `serverOf` and `routeOn` each recover one, so
 * that a failed request can be repeated on another server.
 */

/**
 * Returns the URL of a route, such as `/cairn/v1/me`, on the server at `server`. The path of
 * `server` is a proxy's prefix or a context path, and is kept. If that path ends in `/nacos`, Nacos
 * routes do not repeat the segment.
 */
export function routeUrl(server: string | URL, route: string): URL {
  const prefix = new URL(server).pathname.replace(/\/+$/, '')
  const base = route.startsWith('/nacos/') ? prefix.replace(/\/nacos$/, '') : prefix
  // A path that starts with two slashes would be read as a host.
  return new URL((base + route).replace(/^\/+/, '/'), server)
}

/** Returns the server of a request's URL, including the API key in it. */
export function serverOf(route: URL): URL {
  const server = new URL(route)
  server.search = ''
  server.pathname = route.pathname.replace(/\/cairn\/v1\/.*|(?<=\/nacos)\/v[123]\/.*/, '')
  return server
}

/** Returns the route of `url`, or undefined if `url` does not belong to one of `servers`. */
export function routeOn(servers: readonly string[], url: URL): string | undefined {
  const [route] = /\/cairn\/v1\/.*|\/nacos\/(?:v[123]\/.*|serverlist)$/.exec(url.pathname) ?? []
  if (route === undefined) return undefined
  const isListed = servers.some((server) => displayUrl(routeUrl(server, route)) === displayUrl(url))
  return isListed ? route : undefined
}

/** Formats a server URL for display, without its API key. */
export function displayUrl(server: string | URL): string {
  const { origin, pathname } = new URL(server)
  return origin + pathname.replace(/\/+$/, '')
}
