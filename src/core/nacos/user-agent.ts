/**
 * Returns true if the client expects PUT /instance to fail for an unregistered instance. This
 * applies to the Java client since 1.0.0 and to the Node client, which sends the same user agent.
 * For other clients, PUT registers the instance, as in Nacos 1.x.
 */
export function isStrictUpdater(userAgent: string): boolean {
  const match = /^Nacos-Java-Client:v?(\d{1,9})\./.exec(userAgent)
  return match !== null && Number(match[1]) >= 1
}

/**
 * Returns true if the headers `User-Agent` and `Client-Version` identify a Nacos client library,
 * such as `Nacos-Go-Client:v2.3.5`.
 */
export function isClientLibrary(userAgent: string, clientVersion: string): boolean {
  return clientVersion !== '' || /^nacos-/i.test(userAgent)
}

/**
 * Returns true if an HTTP client rebuilds its heartbeat from its own entry in an instance list, as
 * Java 1.3.1 to 1.4 does. A repackaged Java client may report no version, and the Node client
 * reports 1.0.0.
 */
export function rebuildsHeartbeats(userAgent: string): boolean {
  if (!userAgent.startsWith('Nacos-Java-Client:')) return false
  const [, major, minor = 0] = /^[^:]+:v?(\d{1,9})\.(\d{1,9})/.exec(userAgent)?.map(Number) ?? []
  return major === undefined || (major === 1 && minor >= 3)
}

/** Returns true if the client fails on a field of an instance list that Nacos 2 does not send. */
export function rejectsNacos3Fields(clientVersion: string): boolean {
  return clientVersion.startsWith('Nacos-Hyperf-Client')
}

/**
 * Returns true if the client declares the field `tag` of a config query response as a boolean. The
 * Go and Python clients do, although Nacos sends a text, and so they cannot decode a response that
 * has the field.
 */
export function declaresTagAsBoolean(clientVersion: string): boolean {
  return /^Nacos-(Go|Python)-Client/.test(clientVersion)
}
