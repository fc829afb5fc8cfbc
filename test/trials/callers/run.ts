// `run.ts [WORD…]`, as root: checks the table of docs/callers.md with real callers. Each WORD
// selects callers by name. The files of a failed run are kept.
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { recordFailure, selectByName } from '../nacos/client.ts'
import { CALLERS, PACKAGES } from './list.ts'
import { enterNamespaces } from './namespaces.ts'
import { Scenes } from './scenes.ts'
import { SELF_SUBSCRIBER, trySelfSubscriber } from './self-subscriber.ts'
import { CallerSite } from './site.ts'

const selected = selectByName<{ readonly name: string }>([SELF_SUBSCRIBER, ...CALLERS])
const callers = CALLERS.filter((caller) => selected.includes(caller))
const folder = enterNamespaces([SELF_SUBSCRIBER, ...(callers.length > 0 ? PACKAGES : [])])
if (selected.includes(SELF_SUBSCRIBER)) {
  const result = await trySelfSubscriber(mkdtempSync(join(folder, 'stock-'))).catch(recordFailure)
  console.log(`${SELF_SUBSCRIBER.name}: ${result}`)
}
if (callers.length > 0) await new Scenes(await CallerSite.start(callers, folder), callers).play()
process.exit()
