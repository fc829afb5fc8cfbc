// `caller.mjs LIBRARY CLIENTS PAUSE_MS NAME…`: a caller on `fetch` or `http`. See ../README.md.
import { Agent, request } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'

const [library, clients, pauseMs, ...names] = process.argv.slice(2)

function connectFetch(url) {
  return async () => (await fetch(url, { method: 'POST' })).text()
}

function connectHttp(url) {
  // These are the options of the global agent.
  const agent = new Agent({ keepAlive: true, timeout: 5_000 })
  const send = (resolve, reject) =>
    request(url, { agent, method: 'POST' }, resolve).on('error', reject).end()
  return async () => text(await new Promise(send))
}

async function keepCalling(name, call) {
  for (;;) {
    const result = await call().catch((error) => `failed: ${error.cause ?? error}`)
    console.log(name, result)
    await sleep(Number(pauseMs))
  }
}

// All calls of `fetch` share one pool, so further clients would add no connection.
const [connect, count] = library === 'fetch' ? [connectFetch, 1] : [connectHttp, Number(clients)]
for (const name of names) {
  for (let i = 0; i < count; i++) void keepCalling(name, connect(`http://${name}:8080/`))
}
