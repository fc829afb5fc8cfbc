import assert from 'node:assert/strict'
import { ADDRESS, type UpdateClient, type UpdateSite } from './site.ts'

const HOST_COUNT = 200

export const NSUPDATE: UpdateClient = {
  name: 'nsupdate',
  run(site) {
    site.run('cairn record add nas.corp.example 10.0.0.19')
    site.follow('nsupdate')
    assert.deepEqual(site.lookUp('nas.corp.example'), ['10.0.0.20'])
    assert.match(site.run('cairn record history nas.corp.example'), /zone key admin/)

    // Without a `server` line, nsupdate finds the server by the SOA.
    site.run(sending('update delete nas.corp.example'))
    assert.deepEqual(site.lookUp('nas.corp.example'), [])

    loadInBatches(site)
    tryRejections(site)
    return site.run('nsupdate -V')
  },
}

function sending(lines: string, options = '-k admin.key'): string {
  return `printf '%s\\nsend\\n' '${lines}' | nsupdate ${options}`
}

function loadInBatches(site: UpdateSite): void {
  const hosts = Array.from({ length: HOST_COUNT }, (_, index) => `bulk${index}.corp.example`)
  const changes = hosts.map((host) => `update add ${host} 60 A 10.0.1.1`).join('\n')
  const countHosts = (): number => site.lookUp(hosts.join(' ')).length
  assert.match(site.run(`! ${sending(changes)}`), /REFUSED/)
  assert.equal(countHosts(), 0)
  site.write('changes.txt', `${changes}\n`)
  site.follow('batches')
  assert.equal(countHosts(), HOST_COUNT)
}

/** Checks the codes in the guide's table of rejections. */
function tryRejections(site: UpdateSite): void {
  site.follow('external-dns-key')
  const key = site.read('admin.key')
  site.write('unknown.key', key.replace('admin', 'nobody'))
  site.write('md5.key', key.replace('sha256', 'md5'))
  site.write('wrong.key', key.replace(/secret ".*"/, `secret "${'A'.repeat(44)}"`))
  const change = 'update add rejected.corp.example 60 A 10.0.1.2'
  const cases = [
    ['BADKEY', '-k unknown.key', ''],
    ['BADKEY', '-k md5.key', ''],
    ['BADSIG', '-k wrong.key', ''],
    ['REFUSED', '', ''],
    ['REFUSED', '-k external-dns.key', 'update add a.k8s.corp.example 60 A 10.0.1.2'],
    ['NOTIMP', '-k admin.key', 'zone other.example'],
    ['NOTZONE', '-k admin.key', 'update add other.example 60 A 10.0.1.2'],
    ['YXDOMAIN', '-k admin.key', 'prereq nxdomain corp.example'],
  ] as const
  for (const [code, options, line] of cases) {
    const lines = [`server ${ADDRESS}`, 'zone corp.example', line, change].filter(Boolean)
    const output = site.run(`! ${sending(lines.join('\n'), options)}`)
    assert.match(output, new RegExp(`update failed: .*${code}`))
  }
  assert.deepEqual(site.lookUp('rejected.corp.example a.k8s.corp.example'), [])
}
