/**
 * Returns Nacos' error message for a missing parameter. All messages in this file match Nacos
 * exactly, including odd grammar, because users search for them and some clients parse them. For
 * example, the PHP client creates a service on `not found`.
 */

export function isRequired(name: string): string {
  return `Param '${name}' is required.`
}

/** Returns Spring's missing-parameter message, which Nacos' config API uses. */
export function parameterMissing(name: string): string {
  return `Required request parameter '${name}' for method parameter type String is not present`
}

/** Java types of the parameters that are not strings. */
const TYPES = new Map([
  ['port', 'Integer'],
  ['checkPort', 'Integer'],
  ['healthy', 'Boolean'],
])

/** Returns the missing-parameter message of v2 and v3. */
export function typedParameterMissing(name: string): string {
  return `Required parameter '${name}' type ${TYPES.get(name) ?? 'String'} is not present`
}

/** Returns the message of Java's `NumberFormatException`. */
export function notANumber(text: string): string {
  return `For input string: "${text}"`
}

export function tooManyParameters(max: number): string {
  return `more than ${max} parameters`
}

export const SERVICE_NAME_FORM =
  "Param 'serviceName' is illegal, it should be format as 'groupName@@serviceName'"

export const GROUP_NAME_EMPTY = "Param 'serviceName' is illegal, groupName can't be empty"

export function metadataIncorrect(text: string): string {
  return `metadata format incorrect:${text}`
}

export function tooLong(name: string, max: number): string {
  return `Param '${name}' is illegal, the param length should not exceed ${max}.\n`
}

export function metadataTooMany(keysMax: number): string {
  const limit = `${keysMax} keys (naming.metadata_keys_max)`
  return `Param 'metadata' is illegal, it should not have more than ${limit}.\n`
}

/** Returns the error for a parameter whose maximum length follows from that of the metadata. */
export function metadataTooLong(name: 'metadata' | 'beat', max: number): string {
  return tooLong(name, max).replace('.\n', ' (naming.metadata_bytes_max).\n')
}

export const METADATA_UNPRINTABLE =
  "Param 'metadata' is illegal, it should not have control characters.\n"

export const BEAT_INCORRECT = "Param 'beat' is illegal, it should be a JSON object."

export const NO_SUCH_SELECTOR = 'not match any type of selector!'

// Nacos 1.x messages for PUT and PATCH /instance.

export function serviceMissingForUpdate(namespace: string, service: string): string {
  return `service not found, namespace: ${namespace}, service: ${service}`
}

export function instanceMissingForUpdate(instanceJson: string): string {
  return `instance not exist: ${instanceJson}`
}

export const INSTANCE_NOT_FOUND = 'instance not found'

export const INSTANCES_INCORRECT =
  "Param 'instances' is illegal, it should be a JSON array of objects with ip and port."

// GET /instance.

export function noIps(cluster: string, service: string): string {
  return `no ips found for cluster ${cluster} in service ${service}`
}

export const NO_MATCHED_IP = 'no matched ip found!'

// The service API.

export function serviceExists(service: string): string {
  return `specified service ${service} already exists!`
}

export function serviceUnknown(namespace: string, service: string): string {
  return `service not found, namespace: ${namespace}, serviceName: ${service}`
}

export function serviceMissing(service: string): string {
  return `service ${service} not found!`
}

export function serviceIsNotFound(service: string): string {
  return `service ${service} is not found!`
}

export function serviceNotEmpty(service: string): string {
  return `Service ${service} is not empty, can't be delete. Please unregister instance first`
}

// The catalog.

export function clusterIsNotFound(cluster: string): string {
  return `cluster ${cluster} is not found!`
}

export function tooManyInstances(count: number, max: number): string {
  return (
    `these services have ${count} instances, above the limit of ${max} per response: ` +
    'request fewer services'
  )
}

// Clients.

export function clientMissing(clientId: string): string {
  return `clientId [ ${clientId} ] not exist`
}

// The switches.

export function switchIsFixed(entry: string, value: string): string {
  return `the switch ${entry} has no effect on this server: it stays ${value}`
}

export function switchValueExpected(entry: string, value: string): string {
  return `the switch ${entry} should be ${value}`
}

// All endpoints.

/** Returns the message for a server that is not up. The missing space is as in Nacos. */
export function serverNotReady(status: string): string {
  return `server is ${status}now, please try again later!`
}

export function noSuchApi(method: string, path: string): string {
  return `no such api:${method}:${path}`
}

// Clusters and their health checks.

export function checkerIncorrect(types: readonly string[]): string {
  const all = types.join(', ').replace(/, (?=\w+$)/, ' or ')
  return `Param 'healthChecker' is illegal, it should be a checker of type ${all}.`
}

export function serviceOfClusterMissing(service: string): string {
  return `service not found:${service}`
}

export function checkIsWorking(service: string, cluster: string): string {
  return `health check is still working, service: ${service}, cluster: ${cluster}`
}
