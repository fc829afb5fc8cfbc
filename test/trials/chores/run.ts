// Does an operator's chores while real applications send requests. See README.md.
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { mkdtempDisposableSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { errorMessage } from '../../../src/kernel/errors.ts'
import { makeImage } from '../cluster/booted.ts'
import { logStep } from '../cluster/set-up.ts'
import { prepareJava } from './applications.ts'
import { Manual } from './manual.ts'
import { listNotifications } from './monitoring.ts'
import { checkSite, CHORES, drawRows, type Row } from './rows.ts'
import { setUp } from './set-up.ts'
import { ChoreSite } from './site.ts'

const ALL = CHORES.map(({ name }) => name)
const USAGE = `usage: run.ts NEW.deb NEW-CLI.deb CHECKOUT BASE [--slips] [--seed N] [none|CHORE...]
chores: ${ALL.join(' ')}`

/** Returns false if a command has failed, which leaves the site in an unknown state. */
async function runRow(row: Row): Promise<boolean> {
  logStep(row.name)
  let isComplete = true
  try {
    await row.run(site)
    await checkSite(site)
  } catch (error) {
    site.judge.report(errorMessage(error))
    isComplete = false
  }
  // A slip may well need a person.
  const news = listNotifications(site).slice(notifiedCount)
  notifiedCount += news.length
  for (const line of values.slips ? [] : news) site.judge.report(`a notification: ${line}`)
  const { findings, requests } = await site.judge.giveVerdict()
  logStep(`${findings.length} findings in ${requests} requests`)
  results.set(row, findings)
  return isComplete
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    slips: { type: 'boolean', default: false },
    seed: { type: 'string', default: String(randomInt(1_000_000)) },
  },
})
const [next = '', cli = '', checkout = '', base = '', ...names] = positionals
const isKnown = names.every((name) => name === 'none' || ALL.includes(name))
assert.ok(base !== '' && isKnown && /^\d+$/.test(values.seed), USAGE)
const rows = drawRows(names.length > 0 ? names : ALL, Number(values.seed), values.slips)
const results = new Map<Row, readonly string[]>()
let notifiedCount = 0
logStep(`--seed ${values.seed}`)
prepareJava()

using work = mkdtempDisposableSync(join(tmpdir(), 'cairn-chores-'))
const makeLayer = (name: string, installed: string, unused: string): string => {
  const script = `systemctl -q disable nginx haproxy knot ${unused}`
  return makeImage(join(work.path, name), base, { installed, next }, script)
}
await using site = new ChoreSite(
  { host: makeLayer('host', cli, 'etcd'), member: makeLayer('member', next, '') },
  new Manual(checkout),
  mkdtempSync(join(tmpdir(), 'cairn-chores-logs-')),
)
await setUp(site)
for (const row of rows) if (!(await runRow(row))) break
for (const row of rows) {
  const findings = results.get(row)
  const outcome = findings?.length === 0 ? 'passed ' : 'FAILED '
  console.log(`${findings === undefined ? 'not run' : outcome}  ${row.name}`)
  for (const finding of findings ?? []) console.log(`         ! ${finding}`)
}
process.exitCode = rows.every((row) => results.get(row)?.length === 0) ? 0 : 1
