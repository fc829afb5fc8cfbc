import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { createInterface } from 'node:readline'

/** See ../README.md. Unmodified nacos-sdk-rust-binding-node, from npm. */
const [packages, serverAddr, namespace, username, password] = process.argv.slice(2)
const sdk = createRequire(`${packages}/`)('nacos-sdk-rust-binding-node')
const login = username === undefined ? {} : { username, password }
const options = { serverAddr, namespace, ...login }
const configs = new sdk.NacosConfigClient(options)
const naming = new sdk.NacosNamingClient(options)

function md5(text) {
  return createHash('md5').update(text).digest('hex')
}

const VERBS = {
  publish: (dataId, file) => configs.publishConfig(dataId, 'G', readFileSync(file, 'utf8')),
  get: async (dataId, file) => writeFileSync(file, await configs.getConfig(dataId, 'G')),
  remove: (dataId) => configs.removeConfig(dataId, 'G'),
  listen: (dataId) =>
    configs.addListener(dataId, 'G', (_, { content }) =>
      console.log(`received ${dataId} ${md5(content)}`),
    ),
  register: (service, ip, port) =>
    naming.registerInstance(service, 'G', { ip, port: Number(port) }),
  deregister: (service, ip, port) =>
    naming.deregisterInstance(service, 'G', { ip, port: Number(port) }),
  subscribe: (service) =>
    naming.subscribe(service, 'G', null, (_, list) =>
      console.log(`received ${service} ${list.length} at ${list.map(({ ip }) => ip).join()}`),
    ),
}

console.log('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [verb, ...words] = line.split(' ')
  try {
    console.log(String((await VERBS[verb](...words)) ?? true))
  } catch (error) {
    console.log(`error ${String(error).replaceAll('\n', ' ')}`)
  }
}
process.exit(0)
