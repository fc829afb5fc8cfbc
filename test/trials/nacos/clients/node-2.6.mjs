// See ../README.md. Unmodified nacos, from npm.
import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import nacos from 'nacos'

const [serverAddr, namespace, username, password] = process.argv.slice(2)
const login = username === undefined ? {} : { username, password }
const cacheDir = `${tmpdir()}/nacos-${process.pid}`
const client = new nacos.NacosConfigClient({ serverAddr, namespace, cacheDir, ...login })
const quiet = () => {}
const logger = { ...console, log: quiet, info: quiet, debug: quiet, warn: quiet }
const naming = new nacos.NacosNamingClient({ serverList: serverAddr, namespace, logger, ...login })
const printLine = (line) => process.stdout.write(`${line}\n`)

const VERBS = {
  publish: (dataId, file) => client.publishSingle(dataId, 'G', readFileSync(file, 'utf8')),
  async get(dataId, file) {
    const content = await client.getConfig(dataId, 'G')
    if (content !== null) writeFileSync(file, content)
    return content !== null
  },
  listen(dataId) {
    client.subscribe({ dataId, group: 'G' }, (content) => {
      printLine(
        `received ${dataId} ${createHash('md5')
          .update(content ?? '')
          .digest('hex')}`,
      )
    })
    return true
  },
  async register(service, ip, port) {
    await naming.registerInstance(service, { ip, port: Number(port) }, 'G')
    return true
  },
  async deregister(service, ip, port) {
    await naming.deregisterInstance(service, { ip, port: Number(port) }, 'G')
    return true
  },
  subscribe(serviceName) {
    naming.subscribe({ serviceName, groupName: 'G' }, (hosts) => {
      printLine(`received ${serviceName} ${hosts.length} at ${hosts.map(({ ip }) => ip).join()}`)
    })
    return true
  },
  remove: (dataId) => client.remove(dataId, 'G'),
}

await client.ready()
await naming.ready()
printLine('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [verb, ...words] = line.split(' ')
  try {
    printLine(String(await VERBS[verb](...words)))
  } catch (error) {
    printLine(`error ${String(error)}`)
  }
}
process.exit(0)
