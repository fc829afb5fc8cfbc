// Renews the pictures of the console in both READMEs and in the manual.
// Requires chromium-headless-shell and fonts-noto-cjk.
import { fileURLToPath } from 'node:url'
import { chromium } from 'playwright-core'
import { NacosApi } from '../support/nacos-api.ts'
import { HANG_MS, runCairn, TestServer } from '../support/server.ts'

const SERVICES = ['cart', 'catalog', 'gateway', 'inventory', 'payments', 'search', 'shipping']
const WEIGHTS = [2, 2, 2, 2, 2, 1, 1]

await using server = await TestServer.start({
  flags: ['--access.allow-unauthenticated=false'],
  hasGrace: true,
})
const api = new NacosApi(server.url)
const instance = (serviceName: string, ip: string, more: Record<string, string> = {}): string =>
  new URLSearchParams({ serviceName, ip, port: '8080', ephemeral: 'false', ...more }).toString()
for (const [index, name] of SERVICES.entries()) {
  await api.call('POST', `/nacos/v1/ns/instance?${instance(name, `10.2.4.${index + 1}`)}`)
}
for (const [index, weight] of WEIGHTS.entries()) {
  const version = weight === 1 ? '2.14' : '2.13'
  const more = { weight: String(weight), metadata: JSON.stringify({ version }) }
  await api.call(
    'POST',
    `/nacos/v1/ns/instance?${instance('orders', `10.2.3.2${index + 1}`, more)}`,
  )
}
const unhealthy = instance('orders', '10.2.3.24', { healthy: 'false' })
await api.call('PUT', `/nacos/v3/admin/ns/instance/partial?${unhealthy}`)

const cairn = async (command: string): Promise<string> => {
  const args = [...command.split(' '), `--http.port=${server.http}`]
  return (await runCairn(args, { folder: server.folder })).stdout
}
const [, password = ''] = /: (\S+)$/m.exec(await cairn('user add ops --admin --generate')) ?? []
await cairn('auth enable --yes')

// Chromium's sandbox does not work as root.
const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
await using browser = await chromium.launch({
  executablePath: '/usr/bin/chromium-headless-shell',
  args,
})
const page = await browser.newPage({ locale: 'en-GB', viewport: { width: 1_500, height: 820 } })
page.setDefaultTimeout(HANG_MS)
await page.goto(`${server.url}/#/services/DEFAULT_GROUP/orders`)
await page.getByRole('textbox', { name: 'Username' }).fill('ops')
await page.getByRole('textbox', { name: 'Password' }).fill(password)
await page.getByRole('button', { name: 'Sign in' }).click()
const row = page.getByRole('row').filter({ hasText: '10.2.3.25' })
await row.getByRole('button', { name: 'Drain' }).click()
await page.getByRole('button', { name: 'Return to service' }).first().waitFor()
await page.mouse.move(0, 0)
// Reloading removes the notification and the focus.
await page.reload()
await page.getByText('10.2.3.25:8080 drained').waitFor()
const serviceUrl = page.url()
await saveBothThemes('.github/console')
for (const [name, text] of Object.entries({ Hosts: '10.2.4.1', Overview: 'orders' })) {
  await page.getByRole('link', { name }).first().click()
  await page.reload()
  await page.getByText(text).first().waitFor()
  await save(`docs/console-${name.toLowerCase()}.png`)
}
await page.goto(serviceUrl)
await page.getByRole('button', { name: '中文' }).click()
await page.mouse.move(0, 0)
await page.reload()
await page
  .getByText(/10\.2\.3\.25:8080 \S*摘流/)
  .first()
  .waitFor()
await saveBothThemes('.github/console-zh')

/** Leaves the page in the light theme. */
async function saveBothThemes(prefix: string): Promise<void> {
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await save(`${prefix}-${colorScheme}.png`)
  }
}

async function save(path: string): Promise<void> {
  const file = new URL(`../../${path}`, import.meta.url)
  await page.screenshot({ path: fileURLToPath(file), animations: 'disabled' })
}
