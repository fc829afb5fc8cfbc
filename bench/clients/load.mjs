import { createRequire } from 'node:module'
import { Nacos } from '../../src/client/index.ts'

/**
 * `load.mjs KIND SERVER COUNT [PACKAGES]` runs COUNT clients in one process. Each registers an
 * instance of one of 100 services and subscribes to that service. Prints `ready` when all are done.
 */
const [kind, server, count, packages] = process.argv.slice(2)
const require = createRequire(packages === undefined ? import.meta.url : `${packages}/`)
const SERVICES = 100
const quiet = () => {}
const AT_ONCE = 20

const KINDS = {
  async cairn(service, ip) {
    const nacos = new Nacos(server, { timeout: 60_000 })
    await nacos.register(service, { ip, port: 80 })
    const lists = nacos.watch(service)
    await lists.next()
    return lists
  },
  async nacos(serviceName, ip) {
    const { NacosNamingClient } = require('nacos')
    const logger = { log: quiet, info: quiet, debug: quiet, warn: quiet, error: quiet }
    const naming = new NacosNamingClient({ serverList: server, namespace: 'public', logger })
    await naming.ready()
    await naming.registerInstance(serviceName, { ip, port: 80 })
    await new Promise((resolve) => naming.subscribe({ serviceName }, resolve))
    return naming
  },
  async rust(service, ip) {
    const { NacosNamingClient } = require('nacos-sdk-rust-binding-node')
    const naming = new NacosNamingClient({ serverAddr: server, namespace: 'public' })
    await naming.registerInstance(service, 'DEFAULT_GROUP', { ip, port: 80 })
    await naming.subscribe(service, 'DEFAULT_GROUP', null, () => {})
    return naming
  },
}

const clients = []
for (let i = 0; i < Number(count); i += AT_ONCE) {
  const some = Array.from({ length: Math.min(AT_ONCE, Number(count) - i) }, (_, j) => i + j)
  const started = some.map((n) => {
    return KINDS[kind](`orders-${n % SERVICES}`, `10.0.${n >> 8}.${n & 255}`)
  })
  clients.push(...(await Promise.all(started)))
}
process.send('ready')
// The clients run until the parent kills this process.
process.on('message', () => clients.length)
