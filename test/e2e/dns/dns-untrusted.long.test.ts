import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { dataOf, parseDigOutput, type DigResult } from '../../support/dig.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

/**
 * Address of an untrusted client, inside a network namespace. It is local to the kernel but on no
 * interface, so the server does not treat its network as local.
 */
const UNTRUSTED = '203.0.113.9'
const NEIGHBOUR = '10.99.0.1'
const SET_UP = `
  ip link set lo up
  ip addr add ${NEIGHBOUR}/24 dev lo
  ip route add local ${UNTRUSTED}/32 dev lo
`
const canUnshare =
  process.getuid?.() === 0 &&
  spawnSync('unshare', ['-n', 'sh', '-ec', `${SET_UP} command -v dig && command -v nsenter`])
    .status === 0
if (!canUnshare) console.warn('no root, unshare, ip or dig: no clients from elsewhere')

const PORT = 5300
const ZONE = '$TTL 60\n@ SOA a b 1 1h 1h 1h 60\n@ NS a\na A 192.0.2.1\n'

describe.skipIf(!canUnshare)('clients from other networks', () => {
  let server: TestServer
  beforeAll(async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones', 'ours.example.zone'), ZONE)
    const wrapper = ['unshare', '-n', 'sh', '-ec', `${SET_UP} exec "$@"`, 'sh']
    const flags = [`--dns.port=${PORT}`, '--server.listen=0.0.0.0', '--dns.forward=127.0.0.1:9']
    server = await TestServer.start({ wrapper, flags }, folder)
  })
  afterAll(async () => {
    await server[Symbol.asyncDispose]()
  })

  /** Runs dig from the source `from`, which is an address or `address#port`. */
  function dig(from: string, extraArgs: string): DigResult {
    const usual = ['-b', from, `@${NEIGHBOUR}`, '-p', String(PORT), '+tries=1', '+time=60']
    const args = ['-t', String(server.pid), '-n', 'dig', ...usual, ...extraArgs.split(' ')]
    return parseDigOutput(spawnSync('nsenter', args, { encoding: 'utf8' }).stdout)
  }

  test.each(['+notcp', '+tcp'])('dig -b, %s: local zones are public, forwarding is not', (how) => {
    const own = dig(UNTRUSTED, `${how} a.ours.example`)
    expect([own.flags, dataOf(own.answers)]).toEqual([['qr', 'aa', 'rd'], ['A 192.0.2.1']])
    const foreign = dig(UNTRUSTED, `${how} www.example`)
    expect([foreign.status, foreign.flags, foreign.errors]).toEqual(['REFUSED', ['qr', 'rd'], [18]])
    // The query of a local client is forwarded to a port on which nothing listens.
    const forwarded = dig(NEIGHBOUR, `${how} www.example`)
    expect([forwarded.status, forwarded.flags]).toEqual(['SERVFAIL', ['qr', 'rd', 'ra']])
  })

  test.each([7, 13, 17, 19])(
    'dig -b address#%i, a port prone to reflection, gets no UDP answer',
    (port) => {
      expect(dig(`${UNTRUSTED}#${port}`, '+time=1 a.ours.example').status).toBe('none')
      expect(dig(`${UNTRUSTED}#${port + 1}`, 'a.ours.example').status).toBe('NOERROR')
      expect(dig(`${UNTRUSTED}#${port}`, '+tcp a.ours.example').status).toBe('NOERROR')
    },
  )
})
