// Runs Prometheus and Alertmanager on the operator host, with the shipped rules and routes.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '../../support/eventually.ts'
import { ALERTMANAGER_EXAMPLE, OVERLOAD } from '../monitoring/watchers.ts'
import type { ChoreSite } from './site.ts'

export async function startMonitoring(site: ChoreSite): Promise<void> {
  writeFileSync(join(site.logs, 'cairn.rules.yml'), site.do('a', 'cairn prometheus rules'))
  writeFileSync(join(site.logs, 'job.yml'), site.do('a', 'cairn prometheus job'))
  site.startProgram('notifications', [process.execPath, join(import.meta.dirname, 'receiver.ts')])
  site.startProgram('alertmanager', [
    'prometheus-alertmanager',
    `--config.file=${ALERTMANAGER_EXAMPLE}`,
    `--storage.path=${join(site.logs, 'alertmanager')}`,
    '--web.listen-address=127.0.0.1:9093',
    '--cluster.listen-address=',
    '--log.level=error',
  ])
  await restartPrometheus(site)
  const get = (url: string): string => site.machines.operate(`curl -sf --noproxy '*' '${url}'`)
  // A program that has failed to start would cause no notification either.
  await eventually(() => {
    assert.match(get('http://127.0.0.1:9090/api/v1/query?query=sum(up)'), /,"3"\]/)
    assert.match(get('http://127.0.0.1:9090/api/v1/rules'), /CairnDnsServfail/)
    get('http://127.0.0.1:9093/-/ready')
  }, 120_000)
}

/** Prometheus uses TLS whenever some of the site's clients do. */
export async function restartPrometheus(site: ChoreSite): Promise<void> {
  const tls = 'scheme: https\n    tls_config: { ca_file: ca.crt }'
  const job = readFileSync(join(site.logs, 'job.yml'), 'utf8')
  const config = `alerting:
  alertmanagers: [{ static_configs: [{ targets: ['127.0.0.1:9093'] }] }]
rule_files: [cairn.rules.yml]
scrape_configs:
${site.tlsClients.size > 0 ? job.replace('scheme: http', tls) : job}`
  writeFileSync(join(site.logs, 'prometheus.yml'), config)
  await site.stopProgram('prometheus')
  site.startProgram('prometheus', [
    'prometheus',
    `--config.file=${join(site.logs, 'prometheus.yml')}`,
    `--storage.tsdb.path=${join(site.logs, 'tsdb')}`,
    '--web.listen-address=127.0.0.1:9090',
    '--log.level=error',
  ])
}

/** Returns all notifications so far. A Prometheus that scrapes no member causes one too. */
export function listNotifications(site: ChoreSite): readonly string[] {
  const lines = readFileSync(join(site.logs, 'notifications.out'), 'utf8').split('\n')
  return lines.filter((line) => line !== '' && !OVERLOAD.test(line))
}
