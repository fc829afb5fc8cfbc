import { hash, X509Certificate } from 'node:crypto'
import { copyFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HOSTS, NAMES, type Name } from '../cluster/set-up.ts'
import { restartClient, UNIT_HOSTS } from './applications.ts'
import type { Chore } from './chore.ts'
import { publish } from './config-chores.ts'
import { JAVA_CLIENT } from './credential-chores.ts'
import { restartMember } from './members.ts'
import { restartPrometheus } from './monitoring.ts'
import { CLIENTS, type ChoreSite, type Client } from './site.ts'

const PAGE = 'operations/tls'
const NEW_CERTIFICATE =
  'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90'

function createCa(site: ChoreSite): void {
  site.machines.operate(`set -e; cd ${site.logs}
    ${NEW_CERTIFICATE} -subj /CN=ca -keyout ca.key -out ca.crt
    keytool -importcert -noprompt -file ca.crt -keystore ca.p12 -storepass changeit`)
  for (const host of UNIT_HOSTS) {
    copyFileSync(join(site.logs, 'ca.crt'), site.pathOn(host, 'root/ca.crt'))
    site.enter(host, site.manual.readBlock(PAGE, 'update-ca-certificates'))
  }
}

/** Issues a member's certificate. Returns the SHA-256 of its public key, in base64. */
function issueCertificate(site: ChoreSite, member: Name): string {
  if (!existsSync(join(site.logs, 'ca.crt'))) createCa(site)
  const path = site.pathOn(member, 'root/server')
  site.machines.operate(`cd ${site.logs}; ${NEW_CERTIFICATE} -subj /CN=${member} \\
    -CA ca.crt -CAkey ca.key -keyout ${path}.key -out ${path}.crt \\
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:${HOSTS[member]}`)
  const { publicKey } = new X509Certificate(readFileSync(`${path}.crt`))
  return hash('sha256', publicKey.export({ type: 'spki', format: 'der' }), 'base64')
}

function installCertificate(site: ChoreSite, member: Name): string {
  const pin = issueCertificate(site, member)
  site.enter(member, site.manual.quote(PAGE, 'cairn tls install', 'server.crt server.key'))
  return pin
}

/** Gives a member the site's TLS settings, for its next start. */
export function configureTls(site: ChoreSite, member: Name): void {
  site.do(member, 'rm -f /etc/cairn/conf.d/require-tls.toml')
  if (site.tls === 'off') site.do(member, 'rm -f /etc/cairn/conf.d/tls.toml')
  else installCertificate(site, member)
  if (site.tls !== 'required') return
  const restart = 'systemctl restart cairn && cairn cluster status --wait'
  site.enter(member, site.manual.readBlock(PAGE, 'require_tls', { [restart]: '' }))
}

function switchMembers(site: ChoreSite, tls: ChoreSite['tls'], members = NAMES): void {
  site.tls = tls
  for (const member of members) {
    configureTls(site, member)
    restartMember(site, member)
  }
}

/** Makes exactly these clients use TLS. */
async function switchClients(site: ChoreSite, clients: readonly Client[]): Promise<void> {
  for (const client of CLIENTS) {
    if (site.tlsClients.has(client) === clients.includes(client)) continue
    if (!site.tlsClients.delete(client)) site.tlsClients.add(client)
    await restartClient(site, client)
  }
  await restartPrometheus(site)
}

function offerTls(site: ChoreSite): void {
  if (site.tls === 'off') switchMembers(site, 'offered')
}

async function renew(site: ChoreSite): Promise<void> {
  offerTls(site)
  for (const member of NAMES) {
    const pin = `--pinnedpubkey sha256//${installCertificate(site, member)}`
    site.do('app', `curl -fsS ${pin} https://${HOSTS[member]}:8848/livez`)
  }
}

export const TLS_CHORES: readonly Chore[] = [
  {
    name: 'tls-enable',
    canUndo: true,
    async run(site) {
      offerTls(site)
      await switchClients(site, CLIENTS)
      return async () => {
        await switchClients(site, [])
        switchMembers(site, 'off')
      }
    },
    slip: {
      name: 'a forgotten member',
      affects: [],
      cause: /tls/i,
      async make(site) {
        switchMembers(site, 'offered', ['a', 'b'])
        return { output: '', correct: () => switchMembers(site, 'offered', ['c']) }
      },
    },
  },
  {
    name: 'tls-require',
    canUndo: true,
    after: 'tls-enable',
    async run(site) {
      offerTls(site)
      await switchClients(site, CLIENTS)
      switchMembers(site, 'required')
      return () => switchMembers(site, 'offered')
    },
    slip: {
      name: 'a forgotten client',
      affects: ['spring'],
      cause: JAVA_CLIENT,
      async make(site) {
        offerTls(site)
        await switchClients(site, ['units', 'nacos1', 'tomcat'])
        switchMembers(site, 'required')
        await publish(site)
        return { output: '', correct: () => switchClients(site, CLIENTS) }
      },
    },
  },
  {
    name: 'tls-renew',
    after: 'tls-enable',
    run: renew,
    slip: {
      name: 'a key that only root can read',
      affects: [],
      cause: /server\.key/,
      async make(site) {
        offerTls(site)
        for (const member of NAMES) {
          issueCertificate(site, member)
          site.enter(member, 'install -m 644 server.crt /var/lib/cairn/')
          site.enter(member, 'install -m 600 server.key /var/lib/cairn/')
        }
        return { output: '', correct: () => renew(site) }
      },
    },
  },
]
