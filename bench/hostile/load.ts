import { parseArgs } from 'node:util'
import { startLarge } from './large-registry.ts'
import { measureUnderAbuse } from './abuse.ts'

/**
 * `src/launcher/node bench/hostile/load.ts [--connections 2000] [--beating 500] [--seconds 40]`
 * measures memory, heartbeats and DNS under abusive connections.
 */
const { values } = parseArgs({
  options: {
    connections: { type: 'string', default: '2000' },
    beating: { type: 'string', default: '500' },
    seconds: { type: 'string', default: '40' },
  },
})
await using server = await startLarge()
const siege = {
  connections: Number(values.connections),
  beating: Number(values.beating),
  seconds: Number(values.seconds),
}
console.log(await measureUnderAbuse(server, siege))
