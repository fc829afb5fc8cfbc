import assert from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { ADDRESS, type UpdateClient } from './site.ts'

const PEBBLE = {
  listenAddress: '127.0.0.1:14000',
  certificate: 'pebble.crt',
  privateKey: 'pebble.key',
}
/** certbot reads these settings in addition to the guide's arguments. */
const SETTINGS = `server = https://${PEBBLE.listenAddress}/dir
config-dir = certbot
work-dir = certbot
logs-dir = certbot
non-interactive = true
agree-tos = true
register-unsafely-without-email = true
`

export const CERTBOT: UpdateClient = {
  name: 'certbot',
  async run(site) {
    site.run(`openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
      -subj /CN=pebble -addext subjectAltName=IP:127.0.0.1 -keyout pebble.key -out pebble.crt`)
    site.write('pebble.json', JSON.stringify({ pebble: PEBBLE }))
    await site.startDaemon(
      'pebble',
      `export PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0
      exec pebble -config pebble.json -dnsserver ${ADDRESS}:53`,
      /ACME directory available/,
    )
    site.follow('certbot-key')
    site.write('cairn.ini', site.recipe('certbot-credentials', 'certbot'))
    site.write('.config/letsencrypt/cli.ini', SETTINGS)
    site.run(`export REQUESTS_CA_BUNDLE=pebble.crt XDG_CONFIG_HOME=.config
      ${site.recipe('certbot')}`)

    const { subjectAltName } = new X509Certificate(site.read('certbot/live/corp.example/cert.pem'))
    assert.deepEqual(subjectAltName?.split(', ').toSorted(), [
      'DNS:*.corp.example',
      'DNS:corp.example',
    ])
    assert.match(site.run('cairn record history _acme-challenge.corp.example'), /zone key certbot/)
    assert.deepEqual(site.lookUp('_acme-challenge.corp.example TXT'), [])
    return site.run('certbot --version')
  },
}
