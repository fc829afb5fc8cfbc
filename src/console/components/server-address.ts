/**
 * Returns the `host:port` at which applications reach the server. Prefers the browser's address,
 * because a server behind NAT or in a container knows only its inner one. A page on port 80 or 443
 * probably comes through a web proxy, which Nacos clients cannot use.
 */
export function chooseServerAddress(own: string, page: Pick<URL, 'host' | 'port'>): string {
  return page.port === '' ? own : page.host
}
