import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { OVERVIEW } from '../../../grafana/overview.ts'
import { freePort } from '../../support/free-port.ts'
import { countsOfCommand, countsOnDashboards, samplesOfPanel } from '../../support/board-metrics.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const hasPrometheus = spawnSync('prometheus', ['--version']).error === undefined

interface Alert {
  readonly state: string
  readonly labels: Readonly<Record<string, string>>
}

async function output({ url }: TestServer, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCairn([...args, '--server', url])
  if (code !== 0) throw new Error(stderr)
  return stdout
}

/** Starts Prometheus with the job and the rules that `cairn prometheus` prints. */
async function startPrometheus(server: TestServer): Promise<number> {
  const { folder } = server
  const port = await freePort()
  const config = join(folder, 'prometheus.yml')
  writeFileSync(join(folder, 'rules.yml'), await output(server, 'prometheus', 'rules'))
  const job = await output(server, 'prometheus', 'job')
  writeFileSync(config, `rule_files: [rules.yml]\nscrape_configs:${job}`)
  const flags = [
    `--config.file=${config}`,
    `--storage.tsdb.path=${join(folder, 'tsdb')}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ]
  const prometheus = spawn('prometheus', flags, { stdio: 'ignore' })
  const exited = once(prometheus, 'exit')
  onTestFinished(async () => {
    prometheus.kill('SIGKILL')
    await exited
  })
  return port
}

async function firingAlerts(port: number): Promise<readonly string[]> {
  const response = await sendRequest(`http://127.0.0.1:${port}/api/v1/alerts`)
  const { data } = (await response.json()) as { data: { alerts: readonly Alert[] } }
  return data.alerts
    .filter(({ state, labels }) => state === 'firing' && labels['alertname']?.includes('Service'))
    .map(({ labels }) => `${labels['alertname']} ${labels['service']}`)
    .toSorted()
}

test.skipIf(!hasPrometheus)(
  'a service that loses its instances and a vanished one in demand each fire one alert, and a deleted one none',
  async () => {
    await using server = await TestServer.start()
    const port = await startPrometheus(server)
    const api = new NacosApi(server.url)
    await api.register('stable', '127.0.0.2', 80, '&ephemeral=false')
    await api.register('carts', '127.0.0.3', 80, '&ephemeral=false')
    // These instances send no heartbeat.
    for (const ip of ['127.0.0.4', '127.0.0.5'])
      await api.register('pay', ip, 80, '&ephemeral=true')
    const carts = 'serviceName=carts&ip=127.0.0.3&port=80&ephemeral=false'
    await api.call('DELETE', `/nacos/v1/ns/instance?${carts}`)
    await api.call('DELETE', '/nacos/v1/ns/service?serviceName=carts')
    expect((await sendRequest(`${server.url}/nacos/v1/ns/service?serviceName=carts`)).ok).toBe(
      false,
    )
    await api.register('search', '127.0.0.6', 80, '&ephemeral=true')
    await api.call('DELETE', '/nacos/v1/ns/instance?serviceName=search&ip=127.0.0.6&port=80')
    for (const name of ['carts', 'search'])
      await api.call('GET', `/nacos/v1/ns/instance/list?serviceName=${name}`)

    await expect
      .poll(() => firingAlerts(port), { interval: 1_000 })
      .toEqual(['CairnServiceDown pay', 'CairnServiceDown search'])
    const rows = await samplesOfPanel(port, OVERVIEW, 'Names that are not ok')
    expect(rows.map(({ metric }) => metric['name'] ?? '').toSorted()).toEqual(['pay', 'search'])
    await eventually(async () => {
      const listed = countsOfCommand(await output(server, 'services', '-o', 'json'))
      expect(listed).toEqual({ services: 3, instances: 1, down: 2, degraded: 0 })
      expect(await countsOnDashboards(port)).toEqual(listed)
    })
  },
)
