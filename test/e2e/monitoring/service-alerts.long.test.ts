import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { expandVariables, OUTAGE_EXPRS, seriesOf } from '../../support/board-metrics.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const RULES = fileURLToPath(new URL('../../../grafana/alerts/cairn.rules.yml', import.meta.url))
const hasPrometheus = spawnSync('prometheus', ['--version']).error === undefined

interface Alert {
  readonly state: string
  readonly labels: Readonly<Record<string, string>>
}

/** Starts Prometheus with the shipped rules and the documented scrape interval. */
async function startPrometheus({ folder, http }: TestServer): Promise<number> {
  const port = await freePort()
  const config = join(folder, 'prometheus.yml')
  const job = {
    job_name: 'cairn',
    scrape_interval: '15s',
    static_configs: [{ targets: [`127.0.0.1:${http}`] }],
  }
  writeFileSync(config, JSON.stringify({ rule_files: [RULES], scrape_configs: [job] }))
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
  const response = await fetch(`http://127.0.0.1:${port}/api/v1/alerts`)
  const { data } = (await response.json()) as { data: { alerts: readonly Alert[] } }
  return data.alerts
    .filter(({ state, labels }) => state === 'firing' && labels['alertname']?.includes('Service'))
    .map(({ labels }) => `${labels['alertname']} ${labels['service']}`)
    .toSorted()
}

test.skipIf(!hasPrometheus)(
  'a service that loses its instances and a vanished one in demand each fire one alert, and a deleted one none',
  { timeout: 180_000 },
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
    expect((await fetch(`${server.url}/nacos/v1/ns/service?serviceName=carts`)).ok).toBe(false)
    await api.register('search', '127.0.0.6', 80, '&ephemeral=true')
    await api.call('DELETE', '/nacos/v1/ns/instance?serviceName=search&ip=127.0.0.6&port=80')
    for (const name of ['carts', 'search'])
      await api.call('GET', `/nacos/v1/ns/instance/list?serviceName=${name}`)

    await expect
      .poll(() => firingAlerts(port), { timeout: 120_000, interval: 1_000 })
      .toEqual(['CairnServiceDown pay', 'CairnServiceDown search'])
    expect(OUTAGE_EXPRS).toHaveLength(3)
    for (const expr of OUTAGE_EXPRS) {
      const overTime = `last_over_time((${expandVariables(expr)})[5m:1s])`
      expect(await seriesOf(port, overTime), expr).toBeGreaterThan(0)
    }
  },
)
