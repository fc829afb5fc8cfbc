// Compares imported files with a real dnsmasq. The generated sites avoid the differences that
// docs/dns/dnsmasq.md lists under "Answers that differ".
import { spawn } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { eventually, TestServer } from '../../support/server.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { hasServer } from '../../support/recipe.ts'

const SITES = 25
const hasDnsmasq = hasServer('dnsmasq', '--version')
if (!hasDnsmasq) console.warn('no dnsmasq: imports are not compared with it')

type FileName = 'main.conf' | 'more.conf' | 'hosts1' | 'hosts2'
type Question = readonly [name: string, type: string]

function generateSite(pick: (count: number) => number) {
  const files: Record<FileName, string[]> = {
    'main.conf': ['expand-hosts', 'domain=lan'],
    'more.conf': ['host-record=gw.lan,10.9.0.1'],
    hosts1: ['127.0.0.1 localhost'],
    hosts2: ['::1 localhost'],
  }
  const questions: Question[] = []
  const configure = (line: string): void =>
    void files[pick(2) ? 'main.conf' : 'more.conf'].push(line)
  for (let i = 0; i < 12; i++) {
    const name = `n${i}.lan`
    if (pick(3) === 0) configure(`address=/${name}/10.3.0.${pick(3)}`)
    questions.push([name, 'A'], [`below.${name}`, 'A'])
    if (pick(4) === 0) {
      configure(`cname=${name},gw.lan`)
      continue
    }
    if (pick(3) === 0) configure(`host-record=${name},10.1.0.${100 + i}`)
    else questions.push([`n${i}`, 'A'])
    for (const file of [1, 2] as const) {
      const last = pick(2) ? pick(4) : 100 + pick(12)
      const extra = pick(2) ? ` x${i}-${file} # a note` : ''
      if (pick(2))
        files[`hosts${file}`].push(`10.${file}.0.${last}\t${pick(2) ? 'n' : 'N'}${i}${extra}`)
      questions.push([`${last}.0.${file}.10.in-addr.arpa`, 'PTR'], [`x${i}-${file}.lan`, 'A'])
    }
    if (pick(3) === 0) files.hosts2.push(`fd00::${i + 1} v${i}`)
    if (pick(3) === 0) configure(`mx-host=m${i}.lan,gw.lan,${pick(50)}`)
    if (pick(3) === 0) configure(`txt-record=m${i}.lan,"v=spf1 a ", " b,#c"`)
    if (pick(3) === 0)
      configure(`srv-host=_s._tcp.m${i}.lan,gw.lan,${1 + pick(99)},${pick(9)},${pick(9)}`)
    questions.push(
      [`v${i}`, 'AAAA'],
      [`m${i}.lan`, 'MX'],
      [`m${i}.lan`, 'TXT'],
      [`_s._tcp.m${i}.lan`, 'SRV'],
    )
  }
  return {
    files: Object.entries(files).map(([name, lines]) => ({
      name,
      content: `${lines.join('\n')}\n`,
    })),
    questions,
  }
}

async function askAll(port: number, questions: readonly Question[]): Promise<readonly string[]> {
  const resolver = new Resolver({ tries: 1, timeout: 10_000 })
  resolver.setServers([`127.0.0.1:${port}`])
  const lines: string[] = []
  for (const [name, type] of questions) {
    const values = (await resolver.resolve(name, type).catch(() => [])) as unknown[]
    const distinct = new Set(values.map((value) => JSON.stringify(value).toLowerCase()))
    for (const value of [...distinct].toSorted()) lines.push(`${name} ${type} ${value}`)
  }
  return lines
}

test.skipIf(!hasDnsmasq)(
  'files that are imported twice, in any order, answer as dnsmasq does',
  async () => {
    await using server = await TestServer.start()
    for (let seed = 1; seed <= SITES; seed++) {
      const numbers = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 1_000 })
      const pick = (count: number): number => (numbers.pop() ?? 0) % count
      const { files, questions } = generateSite(pick)
      const flags = files.map(({ name, content }) => {
        const path = join(server.folder, name)
        writeFileSync(path, content)
        return `--${name.endsWith('.conf') ? 'conf-file' : 'addn-hosts'}=${path}`
      })
      const port = await freePort()
      using _dnsmasq = spawn('/usr/sbin/dnsmasq', ['-dRhz', '-a127.0.0.1', `-p${port}`, ...flags], {
        stdio: 'ignore',
      })
      for (const changed of [true, false]) {
        const shuffled = [...files]
        for (const _ of files) shuffled.push(...shuffled.splice(pick(files.length), 1))
        const body = new URLSearchParams({
          files: JSON.stringify(shuffled),
          domain: 'lan',
          owner: 'site',
          prune: String(changed),
          // The previous seed's names have just been looked up.
          acceptAll: 'true',
        })
        const response = await sendRequest(`${server.url}/cairn/v1/records/import`, {
          method: 'POST',
          body,
        })
        expect(await response.json(), `seed ${seed}`).toMatchObject({ changed })
      }
      await eventually(async () => expect(await askAll(port, [['gw.lan', 'A']])).toHaveLength(1))
      const expected = await askAll(port, questions)
      expect(expected.length).toBeGreaterThan(12)
      expect(await askAll(server.dns, questions), `seed ${seed}`).toEqual(expected)
    }
  },
)
