import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { Nacos } from '../../../../src/client/index.ts'

/** Driver for Cairn's own client, run from source. See ../README.md. */
const [server, namespace, username, password] = process.argv.slice(2)
const common = { namespace, group: 'G', timeout: 10_000 }
const options = { ...common, ...(username === undefined ? {} : { username, password }) }
const configs = new Nacos(server, options)
const services = new Nacos(server, options)
const registered = new Map()

async function listen(dataId) {
  for await (const text of configs.watchConfig(dataId)) {
    const sum = createHash('md5').update(text ?? '')
    console.log(`received ${dataId} ${sum.digest('hex')}`)
  }
}

async function subscribe(service) {
  for await (const list of services.watch(service))
    console.log(`received ${service} ${list.length} at ${list.map(({ ip }) => ip).join()}`)
}

/** Prints the rejection of a promise that is not awaited. */
function begin(promise) {
  promise.catch((error) => console.log(`error ${error}`))
  return true
}

const VERBS = {
  publish: (dataId, file) => configs.publish(dataId, readFileSync(file, 'utf8')),
  async get(dataId, file) {
    const text = await configs.config(dataId)
    if (text !== undefined) writeFileSync(file, text)
    return text !== undefined
  },
  remove: (dataId) => configs.removeConfig(dataId).then(() => true),
  listen: (dataId) => begin(listen(dataId)),
  subscribe: (service) => begin(subscribe(service)),
  async register(service, ip, port) {
    const me = await services.register(service, { ip, port: Number(port) })
    registered.set(`${service} ${ip} ${port}`, me)
    return true
  },
  async deregister(service, ip, port) {
    await registered.get(`${service} ${ip} ${port}`).remove()
    return true
  },
  async leave() {
    await services.close()
    return true
  },
}

console.log('ready')
for await (const line of createInterface({ input: process.stdin })) {
  const [verb, ...words] = line.split(' ')
  try {
    console.log(String(await VERBS[verb](...words)))
  } catch (error) {
    console.log(`error ${String(error).replaceAll('\n', ' ')}`)
  }
}
process.exit(0)
