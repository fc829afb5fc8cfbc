// Calls URLs with node:http, which tries each address in turn. caller.ts describes the protocol.
import { get } from 'node:http'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'

/** The limit of a whole request. Node gives up on all addresses but the last much sooner. */
const TIMEOUT_MS = 5_000

function fetchBody(url) {
  return new Promise((resolve, reject) => {
    const options = { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) }
    get(url, options, (response) => resolve(text(response))).on('error', reject)
  })
}

console.log('ready')
for await (const request of createInterface(process.stdin)) {
  const [number, url] = request.split(' ')
  fetchBody(url).then(
    (body) => console.log(`${number} ${body}`),
    () => console.log(number),
  )
}
