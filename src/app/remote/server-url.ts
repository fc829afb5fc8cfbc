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

/** Returns the URL of the server that a `routeUrl` result refers to, including its API key. */
export function serverOf(route: URL): URL {
  const server = new URL(route)
  server.search = ''
  server.pathname = route.pathname.replace(/\/cairn\/v1\/.*|(?<=\/nacos)\/v[123]\/.*/, '')
  return server
}

/** Returns the route from which `routeUrl` made `url`, or undefined if none of `servers` has it. */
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
