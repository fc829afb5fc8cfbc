import { execFileSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { parseExamples } from '../../architecture/readme-examples.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

interface Job {
  readonly authorization: { readonly credentials: string }
}

/**
 * Runs the manual's recipe in a folder. `cairn prometheus job` prints `job`, or fails without it.
 */
function runRecipe(folder: string, job: string): void {
  const page = readFileSync(new URL('../../../docs/operations/monitoring.md', import.meta.url))
  const recipe = parseExamples(String(page)).find(({ script }) => script.includes('promtool'))
  const stubs = `sudo() { case $1 in sed | tee | cairn) "$@" ;; esac; }
    cairn() { test -n "$JOB" && printf %s "$JOB"; }`
  const script = `${stubs}\n${recipe?.script.replaceAll('/etc/prometheus/', '')}`
  execFileSync('sh', ['-c', script], { cwd: folder, env: { ...process.env, JOB: job } })
}

test('the printed job has a key that sees all names in the metrics and nothing else', async () => {
  await using server = await TestServer.start()
  const env = { CAIRN_SERVER: server.url, CAIRN_KEY: '' }
  const cairn = (line: string) => runCairn(line.split(' '), { env })
  const api = new NacosApi(server.url)
  await api.call('POST', '/nacos/v1/console/namespaces?customNamespaceId=n1&namespaceName=Secret')
  await api.register('payroll', '127.0.0.2', 80, `&namespaceId=n1${EPHEMERAL}`)
  await cairn('user add root --admin --without-password')
  await cairn('user add nobody --without-password')
  await cairn('role grant anonymous metrics')
  const otherKey = (await cairn('key add nobody')).stdout.trim()
  env.CAIRN_KEY = (await cairn('key add root')).stdout.trim()
  expect(await cairn('auth enable --yes')).toMatchObject({ code: 0 })

  const east = (await cairn('prometheus job --job east')).stdout
  const [job] = parse(east) as [Job]
  const targets = [`127.0.0.1:${server.http}`]
  expect(job).toMatchObject({ job_name: 'east', scheme: 'http', static_configs: [{ targets }] })
  const get = (path: string, key: string) =>
    sendRequest(server.url + path, {
      headers: key === '' ? {} : { authorization: `Bearer ${key}` },
    })
  const { credentials } = job.authorization
  // There are more requests than the server renders pages in a second.
  const keys = Array.from({ length: 45 }, (_, i) => [credentials, '', otherKey][i % 3] ?? '')
  const pages = await Promise.all(keys.map(async (key) => (await get('/metrics', key)).text()))
  expect(pages[0]).toContain('cairn_namespace_info{namespace="n1",namespace_name="Secret"} 1\n')
  expect(pages[1]).toContain('cairn_namespace_info{namespace="n1",namespace_name="n1"} 1\n')
  const isNamed = keys.map((key) => key === credentials)
  expect(pages.map((page) => page.includes('payroll'))).toEqual(isNamed)
  const list = '/nacos/v1/ns/instance/list?serviceName=payroll&namespaceId=n1'
  expect((await get(list, credentials)).status).toBe(403)

  const first = await cairn('prometheus job')
  const second = await cairn('prometheus job')
  expect(first.stderr).toContain('older keys stay valid')
  // Repeating the recipe replaces its own job, and a failed command removes nothing.
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'prometheus.yml'), `rule_files:\nscrape_configs:${east}`)
  for (const printed of [first.stdout, second.stdout, '']) runRecipe(folder, printed)
  expect(parse(readFileSync(join(folder, 'prometheus.yml'), 'utf8'))).toEqual({
    rule_files: ['cairn.rules.yml'],
    scrape_configs: parse(east + second.stdout) as unknown,
  })

  const refused = await cairn('prometheus job --user root')
  expect(refused).toMatchObject({ code: 1, stdout: '' })
  expect(refused.stderr).toContain('must have only the role metrics')
  for (const flag of ['--job=a"b', '--runbook=alerts.md', '--user=x'])
    expect(await cairn(`prometheus rules ${flag}`)).toMatchObject({ code: 2, stdout: '' })
})
