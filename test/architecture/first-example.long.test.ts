import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { freePort } from '../support/free-port.ts'
import { TestServer } from '../support/server.ts'
import { withPorts } from './readme-examples.ts'
import { hasProgram } from './readme-server.ts'

const ROOT = join(import.meta.dirname, '../..')
const STEP = /first-example\.long.*\n```sh\n([^`]*)```\n(?:\n```text\n([^`]*)```)?/g
const sortLines = (text: string) => text.trim().split('\n').toSorted()

test.runIf(hasProgram('dig') && hasProgram('curl'))(
  "the README's first example prints what it shows",
  async () => {
    await using server = await TestServer.start({ flags: ['--health.checks=true'] })
    const readme = readFileSync(join(ROOT, 'README.md'), 'utf8')
    const ports: Record<string, number> = { 8001: await freePort(), 8002: await freePort() }
    const page = withPorts(readme, server).replaceAll(/\b800[12]\b/g, (port) => `${ports[port]}`)
    const steps = [...page.matchAll(STEP)]
    expect(steps).toHaveLength(3)
    const env = { ...process.env, CAIRN_SERVER: server.url }
    const shell = spawn('bash', { cwd: ROOT, env, detached: true })
    onTestFinished(() => void process.kill(-Number(shell.pid), 'SIGKILL'))
    let output = ''
    shell.stdout.on('data', (chunk) => (output += chunk))
    const enter = async (script: string) => {
      output = ''
      shell.stdin.write(`${script}\necho END\n`)
      await expect.poll(() => output).toContain('END')
      return output.replace('END', '')
    }
    for (const [, script = '', shown] of steps) {
      await enter(script)
      // A busy host may need longer than the reader waits.
      const lookups = script.match(/^dig .*/gm)?.join('\n') ?? ''
      if (shown) await expect.poll(() => enter(lookups).then(sortLines)).toEqual(sortLines(shown))
    }
  },
)
