// The clients that compare the zone with a desired state. A second run must find nothing to do.
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { fetchPackages } from '../nacos/client.ts'
import { CACHE } from '../nacos/clients/list.ts'
import type { UpdateClient } from './site.ts'

const OCTODNS_HOME = `${CACHE}octodns`
const OCTODNS_PACKAGES = fileURLToPath(new URL('octodns.txt', import.meta.url))
const TOFU_HOME = `${CACHE}opentofu`
const TOFU_PACKAGES = ['opentofu=1.11.5', 'terraform-provider-dns=3.5.0']

export const ANSIBLE: UpdateClient = {
  name: 'Ansible',
  run(site) {
    site.follow('ansible-key')
    const task = site.recipe('ansible', 'ansible')
    const shorter = task.replace('10.0.0.11, ', '')
    const slower = shorter.replace('ttl: 60', 'ttl: 90')
    const absent = task.replace('state: present', 'state: absent')
    const play = (...tasks: readonly string[]): readonly string[] => {
      site.write('tasks.yml', tasks.join(''))
      const output = site.run('ansible-playbook -i localhost, -c local play.yml')
      return output.match(/^(?:ok|changed)(?=: )/gm) ?? []
    }
    site.write('play.yml', '- { hosts: all, gather_facts: no, tasks: [import_tasks: tasks.yml] }')

    assert.deepEqual(play(task, task), ['changed', 'ok'])
    assert.deepEqual(site.lookUp('www.corp.example'), ['10.0.0.11', '10.0.0.12'])
    assert.deepEqual(play(shorter, slower, slower), ['changed', 'changed', 'ok'])
    assert.deepEqual(site.lookUp('www.corp.example'), ['10.0.0.12'])
    assert.deepEqual(play(absent, absent), ['changed', 'ok'])
    assert.deepEqual(site.lookUp('www.corp.example'), [])
    return site.run('ansible-community --version')
  },
}

const HOST_COUNT = 200
const LAB_RECORDS = {
  '': [
    { type: 'CAA', value: { flags: 0, tag: 'issue', value: 'ca.example' } },
    { type: 'MX', value: { exchange: 'host1.lab.example.', preference: 10 } },
  ],
  '*.apps': { type: 'CNAME', value: 'host1.lab.example.' },
  '_sip._tcp': { type: 'SRV', value: { port: 5060, priority: 0, target: 'a.example.', weight: 5 } },
  child: { type: 'NS', values: ['ns1.other.example.', 'ns2.other.example.'] },
  key: { type: 'TXT', value: `v=DKIM1\\; p=${'Ab'.repeat(200)}` },
  web: [
    { type: 'AAAA', value: 'fd00::1' },
    { type: 'HTTPS', value: { svcparams: { alpn: ['h2'] }, svcpriority: 1, targetname: '.' } },
  ],
}

export const OCTODNS: UpdateClient = {
  name: 'octoDNS',
  fetch() {
    const script = 'python3 -m venv "$0"; "$0/bin/pip" install -q -r "$1"'
    const prepare = ['sh', '-ec', script, OCTODNS_HOME, OCTODNS_PACKAGES]
    fetchPackages({ prepare, needs: `${OCTODNS_HOME}/bin/octodns-sync` })
  },
  run(site) {
    site.follow('octodns-key')
    site.write('octodns.yaml', site.recipe('octodns', 'octodns'))
    const sync = `'${OCTODNS_HOME}/bin/octodns-sync' --config-file octodns.yaml --doit`
    const apply = (records: object, summary: RegExp): void => {
      // octoDNS requires its keys in natural order.
      const sorted = Object.entries(records).toSorted(([a], [b]) => {
        const [left = '', right = ''] = [a, b].map((it) => it.replace(/\d+/, (n) => n.padStart(3)))
        return left < right ? -1 : 1
      })
      site.write('records/lab.example.yaml', JSON.stringify(Object.fromEntries(sorted)))
      assert.match(site.run(sync), summary)
      assert.match(site.run(sync), /No changes were planned/)
    }
    const hosts = Object.fromEntries(
      Array.from({ length: HOST_COUNT }, (_, at) => [
        `host${at}`,
        { type: 'A', value: `10.1.0.${at}` },
      ]),
    )

    apply({ ...LAB_RECORDS, ...hosts }, /Creates=208, Updates=0, Deletes=0/)
    assert.deepEqual(site.lookUp('x.apps.lab.example'), ['10.1.0.1', 'host1.lab.example.'])
    const changed = {
      host1: { type: 'A', value: '10.2.0.1' },
      host2: { type: 'CNAME', value: 'host1.lab.example.' },
    }
    apply(
      { ...LAB_RECORDS, ...hosts, ...changed, web: undefined },
      /Creates=1, Updates=1, Deletes=3/,
    )
    assert.deepEqual(site.lookUp('host2.lab.example'), ['10.2.0.1', 'host1.lab.example.'])
    assert.deepEqual(site.lookUp('web.lab.example AAAA'), [])
    return site.run(`'${OCTODNS_HOME}/bin/octodns-sync' --version`)
  },
}

/** The provider reads the delegation from a referral, and the long text after a truncation. */
const MORE_RESOURCES = `
terraform {
  required_providers {
    dns = { source = "registry.terraform.io/hashicorp/dns" }
  }
}
resource "dns_cname_record" "alias" {
  count = 20
  zone  = "corp.example."
  name  = "alias\${count.index}"
  cname = "outside.example."
}
resource "dns_ns_record_set" "child" {
  zone        = "corp.example."
  name        = "child"
  nameservers = ["ns.other.example."]
}
resource "dns_txt_record_set" "long" {
  zone = "corp.example."
  name = "long"
  txt  = ${JSON.stringify(['a', 'b', 'c'].map((letter) => letter.repeat(200)))}
}
`

export const OPENTOFU: UpdateClient = {
  name: 'OpenTofu',
  fetch() {
    const create = ['micromamba', 'create', '-y', '-q', '-p', TOFU_HOME, '-c', 'conda-forge']
    fetchPackages({ prepare: [...create, ...TOFU_PACKAGES], needs: `${TOFU_HOME}/bin/tofu` })
  },
  run(site) {
    site.follow('terraform-key')
    const tofu = (words: string): string => site.run(`'${TOFU_HOME}/bin/tofu' -chdir=tofu ${words}`)
    const recipe = site.recipe('terraform', 'terraform')
    site.write('tofu/more.tf', MORE_RESOURCES)
    for (const address of ['10.0.0.30', '10.0.0.31']) {
      site.write('tofu/main.tf', recipe.replace('10.0.0.30', address))
      tofu(`init -plugin-dir='${TOFU_HOME}/plugins'`)
      tofu('apply -auto-approve')
      assert.deepEqual(site.lookUp('db.corp.example'), [address])
      tofu('plan -detailed-exitcode')
    }
    tofu('destroy -auto-approve')
    assert.doesNotMatch(site.run('cairn record export corp.example'), /^(db|alias|child|long)/m)
    return TOFU_PACKAGES.join(', ')
  },
}
