// Follows docs/production.md on booted Debian machines, and compares the output that it shows.
// Usage: `production.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { copyFileSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { BootedMachines } from './booted.ts'
import { retry } from './machines.ts'
import { readBlocks, runBlock } from './page-blocks.ts'
import { logStep, NAMES } from './set-up.ts'

const PAGE = new URL('../../../docs/production.md', import.meta.url)
const BLOCK = /^```sh\n([^]*?)^```\n(?:\n```text\n([^]*?)^```)?/gm
const WAIT_MS = 360_000

const [deb = '', base = ''] = process.argv.slice(2)
assert.notEqual(base, '', 'usage: production.ts NEW.deb BASE')
await using machines = new BootedMachines(base)
using _upstream = machines.begin(
  'exec dnsmasq -k -C /dev/null --pid-file --no-resolv --local=/#/ --host-record=example.org,192.0.2.1',
)

function on(name: string, script: string): string {
  return machines.do(name, `set -e; exec 2>&1; cd /root\n${script}`)
}

/** Removes what differs between runs: numbers, IDs, passwords and the widths of columns. */
function normalize(output: string): string {
  return output.replaceAll(/password of .*|-\w+\.backup|\d+|\s+/g, '')
}

function follow(script: string, shown: string): void {
  const output = runBlock({ do: on }, script)
  assert.ok(normalize(output).includes(normalize(shown)), `the page does not show:\n${output}`)
  logStep(`${script}${output}`)
}

/** Runs the recipe to which the page links. The page's reader is root. */
function setUpPrometheus(): void {
  const recipe = readBlocks('monitoring.md').find(({ script }) => script.includes('promtool'))
  assert.ok(recipe, 'the guide to monitoring has no recipe')
  const script = recipe.script.replaceAll('sudo ', '').replace('apt install', 'apt install -y')
  follow(`# on a\n${script}`, '')
}

function expectAlert(): void {
  const query = 'ALERTS{alertstate="firing",severity="critical"}'
  const alerts = on('a', `promtool query instant http://127.0.0.1:9090 '${query}'`)
  assert.match(alerts, /^ALERTS.*\n$/)
  logStep(alerts)
}

for (const [index, name] of NAMES.entries()) {
  await machines.add(name, `10.0.0.${index + 1}`)
  copyFileSync(deb, join(machines.directory, name, 'root', basename(deb)))
}
await machines.add('app', '10.0.0.21')
on('app', 'systemctl start nginx')

for (const [, script = '', shown = ''] of readFileSync(PAGE, 'utf8').matchAll(BLOCK)) {
  if (script.includes('systemctl stop')) setUpPrometheus()
  // The page tells its reader to wait for these.
  if (script.includes('\nls ')) retry(() => follow(script, shown), WAIT_MS)
  else if (script.includes('cairn status')) {
    retry(expectAlert, WAIT_MS)
    // The page shows the headline of a terminal.
    const belowHeadline = shown.slice(shown.indexOf('\n'))
    follow(script.replace('cairn status', 'cairn status || [ $? = 1 ]'), belowHeadline)
  } else follow(script, shown)
}
assert.match(on('app', 'getent hosts example.org'), /^192\.0\.2\.1 /)
const anonymous = "curl -s --noproxy '*' -o /dev/null -w %{http_code} 10.0.0.2:8848/cairn/v1/users"
assert.equal(on('app', anonymous), '403')
assert.match(on('b', 'cairn cluster status'), /^Healthy/)
logStep('all: nothing wrong')
