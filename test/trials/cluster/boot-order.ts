// Boots Debian machines whose only name server is their own Cairn, and whose nginx needs a name.
// Usage: `boot-order.ts NEW.deb BASE`. See ../README.md.
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BootedMachines, makeImage } from './booted.ts'
import { retry } from './machines.ts'
import { readBlocks, runBlock } from './page-blocks.ts'
import { HOSTS, logStep, NAMES } from './set-up.ts'

const WAIT_MS = 120_000
/** A machine gets its address from outside. This unit waits for that, as one for DHCP would. */
const WAIT_ONLINE = `[Unit]
Before=network-online.target
[Service]
Type=oneshot
ExecStart=/bin/sh -c "until ip -4 addr show host0 | grep -q inet; do sleep 0.1; done"
[Install]
WantedBy=network-online.target`

const [installed = '', base = ''] = process.argv.slice(2)
assert.notEqual(base, '', 'usage: boot-order.ts NEW.deb BASE')
using work = mkdtempDisposableSync(join(tmpdir(), 'cairn-boot-'))
const image = makeImage(join(work.path, 'image'), base, { installed, next: installed })
await using machines = new BootedMachines(image)

function on(name: string, script: string): string {
  return machines.do(name, `set -e; cd /root\n${script}`)
}

/** Cuts the power of some machines, starts them again, and waits for the end of their boot. */
async function reboot(...names: readonly (keyof typeof HOSTS)[]): Promise<void> {
  for (const name of names) await machines.powerOff(name)
  for (const name of names) await machines.powerOn(name, HOSTS[name])
  for (const name of names) {
    retry(() => on(name, 'sleep 1; systemctl is-active multi-user.target'), WAIT_MS)
    assert.doesNotMatch(on(name, 'journalctl -b'), /ordering cycle/)
  }
}

function expectNginx(name: string): void {
  const log = on(name, 'journalctl -b -u cairn -u nginx')
  assert.equal(machines.run(name, 'systemctl is-active nginx').stdout, 'active\n', log)
}

for (const name of NAMES) await machines.add(name, HOSTS[name])
for (const name of NAMES) {
  on(
    name,
    `cairn health --wait 120
    echo '${WAIT_ONLINE}' >/etc/systemd/system/wait-online.service; systemctl enable wait-online
    rm -f /etc/resolv.conf; echo 'nameserver 127.0.0.1' >/etc/resolv.conf
    echo 'upstream wiki { server wiki.corp.example; }' >/etc/nginx/conf.d/wiki.conf`,
  )
}
on('a', 'cairn record add wiki.corp.example 10.0.0.11')
await reboot('a')
expectNginx('a')
logStep('nginx starts after a single server')

on('a', 'echo \'dns.port = "none"\' >/etc/cairn/conf.d/broken.toml; chmod a+r /etc/cairn/conf.d/*')
await reboot('a')
assert.equal(on('a', 'systemctl is-active nss-lookup.target'), 'active\n')
on('a', 'rm /etc/cairn/conf.d/broken.toml')
logStep('the boot goes on if the settings are invalid')

on(
  'a',
  `echo 'server.listen = ["10.0.0.44"]' >/etc/cairn/conf.d/zz.toml; chmod a+r /etc/cairn/conf.d/*`,
)
await reboot('a')
assert.equal(on('a', 'systemctl is-active nss-lookup.target'), 'active\n')
on('a', 'rm /etc/cairn/conf.d/zz.toml; systemctl restart cairn; cairn health --wait 120')
logStep('the boot goes on if Cairn keeps restarting')

const block = readBlocks('cluster.md').find(({ heading }) => heading === 'Form a cluster')
assert.ok(block)
runBlock({ do: on }, block.script)
await reboot('b')
expectNginx('b')
logStep("nginx starts after a cluster's member")

await machines.powerOff('a')
await machines.powerOff('c')
await reboot('b')
expectNginx('b')
logStep('nginx starts after a member that has no majority')
