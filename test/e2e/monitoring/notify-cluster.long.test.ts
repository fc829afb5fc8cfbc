import { rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { expect, test } from 'vitest'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { publish, setOverHttp, settingsWith, TestWebhook } from './webhook.ts'

/** In the order of the servers. */
const NAMES = ['a', 'b', 'c']

async function metricsOf(url: string): Promise<string> {
  return (await sendRequest(`${url}/metrics`)).text()
}

const isAble = hasOpenssl && hasEtcd
const NAME = `one member sends notifications, and another takes over if it is killed ${NO_ETCD}`

test.skipIf(!isAble)(NAME, async () => {
  await using webhook = await TestWebhook.start()
  const file = settingsWith({ team: `http://127.0.0.1:${webhook.port}/` })
  await using cluster = await Cluster.start(NAMES, { flags: ['--config', file] })
  const times = (text: string): number => {
    return webhook.textsAt('/').filter((message) => message.includes(text)).length
  }
  const [first] = cluster.servers
  if (first === undefined) throw new Error('no server')
  await setOverHttp(first, `http://127.0.0.1:${webhook.port}/set`)
  await publish(first, 'first')
  await eventually(() => expect(times('config first was published')).toBe(1))
  await eventually(async () => {
    const metrics = await Promise.all(cluster.servers.map(({ url }) => metricsOf(url)))
    expect(metrics.map((text) => text.includes('notify_waiting{hook="team"} 0'))).not.toContain(
      false,
    )
  })
  const sender = webhook.deliveries[0]?.server ?? ''
  const killed = cluster.servers[NAMES.indexOf(sender)]
  const left = cluster.servers.find((server) => server !== killed)
  if (killed === undefined || left === undefined) throw new Error(`no server ${sender}`)
  // Events are batched for 2 s, so the sender has not delivered this one yet.
  await publish(left, 'second')
  await killed.stop('SIGKILL')
  await eventually(() => expect(times('config second was published')).toBeGreaterThan(0))
  await eventually(() => expect(times(`member ${sender} is unreachable`)).toBe(1))
  await publish(left, 'third')
  await eventually(() => expect(times('config third was published')).toBe(1))
  expect(times('config first was published')).toBe(1)
  // A webhook set on one member is visible on all members.
  await eventually(() => {
    const texts = webhook.textsAt('/set')
    expect(texts.some((text) => text.includes('config third was published'))).toBe(true)
  })
  const list = (await (await sendRequest(`${left.url}/cairn/v1/webhooks`)).json()) as {
    webhooks: readonly { name: string; from: string }[]
  }
  expect(list.webhooks.map(({ name, from }) => [name, from])).toEqual([
    ['set', 'http'],
    ['team', 'settings'],
  ])
  rmSync(dirname(file), { recursive: true })
})
