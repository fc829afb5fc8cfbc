import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { ServerProcess } from '../../support/databases/process.ts'
import { freePort } from '../../support/free-port.ts'
import type { AuthenticatedCluster } from './cluster.ts'

export const ALERTMANAGER_EXAMPLE: string = join(
  import.meta.dirname,
  '../../../grafana/alerts/alertmanager.yml',
)
/** These alerts rightly report that the trial's own host is busy. */
export const OVERLOAD: RegExp = /^Cairn(?:Stalls|EventLoopBlocked|DnsSlow):/

/** The part of Alertmanager's webhook payload that the trial reads. */
interface Payload {
  readonly receiver: string
  readonly alerts: readonly {
    readonly status: string
    readonly labels: Readonly<Record<string, string>>
    readonly annotations: { readonly summary: string }
  }[]
}

/** Returns a line for each firing alert in the body of a notification. */
export function describeFiring(body: unknown): readonly string[] {
  return (body as Payload).alerts
    .filter(({ status }) => status === 'firing')
    .map(({ labels, annotations }) => `${labels['alertname']}: ${annotations.summary}`)
}

/**
 * Starts Prometheus with the job and the rules that `cairn prometheus` prints, and Alertmanager
 * with the shipped example. Calls `onNotification` with one line for each notification that has a
 * firing alert. Returns the port of Prometheus.
 */
export async function startWatchers(
  stack: AsyncDisposableStack,
  cluster: AuthenticatedCluster,
  folder: string,
  onNotification: (line: string) => void,
): Promise<number> {
  const receiver = createServer((request, response) => {
    void json(request).then((body) => {
      const { receiver: name } = body as Payload
      const lines = describeFiring(body)
      if (OVERLOAD.test(lines.join())) console.log(`not counted: ${lines.join()}`)
      else if (lines.length > 0) onNotification(`${name} ${lines.toSorted().join(' + ')}`)
      return response.end()
    })
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  stack.defer(() => void receiver.close())
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const start = async (argv: readonly string[], ready: RegExp): Promise<void> => {
    const process = stack.adopt(new ServerProcess(), (started) => started.stop('SIGTERM'))
    await process.start(argv, ready)
  }

  const managerPort = await freePort()
  const port = await freePort()
  const { port: receiverPort } = receiver.address() as AddressInfo
  const example = readFileSync(ALERTMANAGER_EXAMPLE, 'utf8').replaceAll(
    ':5001/',
    `:${receiverPort}/`,
  )
  await start(
    [
      'prometheus-alertmanager',
      `--config.file=${write('alertmanager.yml', example)}`,
      `--storage.path=${join(folder, 'alertmanager')}`,
      `--web.listen-address=127.0.0.1:${managerPort}`,
      '--cluster.listen-address=',
    ],
    /Listening/,
  )

  write('cairn.rules.yml', await cluster.run('prometheus', 'rules', '--job', 'east'))
  const config = `alerting:
  alertmanagers: [{ static_configs: [{ targets: ['127.0.0.1:${managerPort}'] }] }]
rule_files: [cairn.rules.yml]
scrape_configs:${await cluster.run('prometheus', 'job', '--job', 'east')}`
  await start(
    [
      'prometheus',
      `--config.file=${write('prometheus.yml', config)}`,
      `--storage.tsdb.path=${join(folder, 'tsdb')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ],
    /ready to receive/,
  )
  return port
}
