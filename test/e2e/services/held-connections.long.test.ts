// Real servers in which an idle connection takes a worker. A connection that Cairn held wrongly
// would never end, so the requests and stops of these tests would hang.
import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { hasProgram, notice, ServerProcess } from '../../support/databases/process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const HAS_PYTHON = hasProgram('python3')
const NO_PYTHON = notice(HAS_PYTHON, 'python3')
/** A busy host can make a server miss the 250 ms of both proofs. It is then rightly not held. */
const NEEDS_PROOF = { skip: !HAS_PYTHON, retry: 2 }

interface Site {
  readonly cairn: TestServer
  readonly web: ServerProcess
  readonly port: number
}

/** Starts `web-server.py`, and a Cairn that checks it. */
async function startSite(workers: number, idleSeconds: number): Promise<Site> {
  const web = new ServerProcess()
  onTestFinished(() => web.stop('SIGKILL'))
  const program = join(import.meta.dirname, 'web-server.py')
  await web.start(['python3', program, `${workers}`, `${idleSeconds}`], /port \d+\n/)
  const port = Number(/port (\d+)/.exec(web.log)?.[1])
  const cairn = await TestServer.start({ flags: ['--health.checks=true'] })
  onTestFinished(() => cairn[Symbol.asyncDispose]())
  const check = 'check = { type = "http", path = "/healthz" }'
  const file = join(cairn.folder, 'web.toml')
  writeFileSync(file, `[service.web]\ninstances = ["127.0.0.1:${port}"]\n${check}\n`)
  const applied = await runCairn(['apply', file, '--wait', `--server=${cairn.url}`])
  expect(applied).toMatchObject({ code: 0 })
  return { cairn, web, port }
}

/** Sends a caller's request on a connection of its own, and returns the status. */
function call({ port }: Site): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, agent: false }
    get(options, (response) => resolve(response.resume().statusCode)).on('error', reject)
  })
}

/** Calls the server until a condition holds, and fails if any of those requests fails. */
async function callUntil(site: Site, expectation: () => void): Promise<void> {
  const outcomes = new Set<unknown>()
  await eventually(async () => {
    outcomes.add(await call(site).catch(String))
    expectation()
  })
  expect([...outcomes]).toEqual([200])
}

async function countHeld({ cairn }: Site): Promise<number> {
  const metrics = await (await sendRequest(`${cairn.url}/metrics`)).text()
  return Number(/^cairn_check_held_connections (\d+)/m.exec(metrics)?.[1])
}

async function expectState({ cairn }: Site, state: string): Promise<void> {
  const response = await sendRequest(`${cairn.url}/cairn/v1/service?serviceName=web`)
  expect(await response.json()).toMatchObject({ instances: [{ state }] })
}

function countChecks({ web }: Site): number {
  return web.log.split('check with').length - 1
}

test.skipIf(!HAS_PYTHON).each([
  ['a single-threaded server', 1],
  ['a server with a pool of two threads', 2],
])(`%s keeps all its workers, and stops ${NO_PYTHON}`, async (_, workers) => {
  const site = await startSite(workers, 0)
  // After two failed proofs, checks no longer ask for keep-alive.
  await callUntil(site, () => {
    expect(site.web.log).toMatch(/(?:check with keep-alive\n){2,}check with close\n/)
  })
  expect(await countHeld(site)).toBe(0)
  await expectState(site, 'well')
  await site.web.stop('SIGTERM')
})

test(`a short idle timeout causes checks, but no failure ${NO_PYTHON}`, NEEDS_PROOF, async () => {
  const site = await startSite(8, 2)
  await eventually(async () => expect(await countHeld(site)).toBe(1))
  const checksBefore = countChecks(site)
  await callUntil(site, () => {
    expect(countChecks(site)).toBeGreaterThanOrEqual(checksBefore + 3)
  })
  const metrics = await (await sendRequest(`${site.cairn.url}/metrics`)).text()
  expect(metrics).toContain('cairn_checks_total{type="HTTP",result="passed"}')
  expect(metrics).not.toContain('cairn_checks_total{type="HTTP",result="failed"}')
  await site.web.stop('SIGTERM')
})

test(`a server that waits for the held connection stops ${NO_PYTHON}`, NEEDS_PROOF, async () => {
  const site = await startSite(8, 0)
  await eventually(async () => expect(await countHeld(site)).toBe(1))
  await site.web.stop('SIGTERM')
  await eventually(() => expectState(site, 'unhealthy'))
  expect(await countHeld(site)).toBe(0)
})

test(`Cairn stops while it holds a connection ${NO_PYTHON}`, NEEDS_PROOF, async () => {
  const site = await startSite(8, 0)
  await eventually(async () => expect(await countHeld(site)).toBe(1))
  expect(await site.cairn.stop()).toBe(0)
})
