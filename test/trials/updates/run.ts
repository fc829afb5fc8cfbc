// `run.ts [WORD…]`, as root: follows the recipes of docs/dns with the real programs.
// Each WORD selects clients by name. The files of a failed run are kept.
import { enterNamespaces } from '../../support/network.ts'
import { recordFailure, selectByName } from '../nacos/client.ts'
import { CERTBOT } from './certbot.ts'
import { ANSIBLE, OCTODNS, OPENTOFU } from './declarative.ts'
import { KEA } from './kea.ts'
import { NSUPDATE } from './nsupdate.ts'
import { UpdateSite } from './site.ts'
import { FROM_BIND } from './from-bind.ts'
import { UNBOUND } from './unbound.ts'

const clients = selectByName([
  NSUPDATE,
  ANSIBLE,
  CERTBOT,
  KEA,
  OCTODNS,
  OPENTOFU,
  FROM_BIND,
  UNBOUND,
])
if (process.pid !== 1) for (const { fetch } of clients) fetch?.()
enterNamespaces()

const site = await UpdateSite.start()
for (const { name, run } of clients) {
  const result = await Promise.try(run, site).then(
    (version) => `passed (${version})`,
    recordFailure,
  )
  console.log(`${name}: ${result}`)
}
if (process.exitCode === undefined) {
  await site.server[Symbol.asyncDispose]()
} else {
  site.write('cairn.log', site.server.log.map((line) => `${JSON.stringify(line)}\n`).join(''))
  console.error(`The files are in ${site.server.folder}.`)
}
process.exit()
