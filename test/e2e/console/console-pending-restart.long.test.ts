import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const browser = new TestBrowser()
const WEBHOOK = '[notify.team]\nurl = "http://127.0.0.1:9/hook"\n'

test.skipIf(!HAS_CHROMIUM)(
  'Settings tells of a pending restart, and of secrets that are not set (skipped without Chromium)',
  async () => {
    const file = join(makeDirectory(), 'cairn.toml')
    writeFileSync(file, WEBHOOK, { mode: 0o600 })
    await using server = await TestServer.start({ flags: [`--config=${file}`] })
    await browser.visit(`${server.url}/#/settings`, async (page) => {
      const valueOf = (name: string): Promise<string> =>
        page
          .locator('tr', { has: page.getByText(name, { exact: true }) })
          .locator('td')
          .nth(1)
          .innerText()
      expect(await valueOf('notify.team.url')).toBe('hidden')
      for (const name of ['notify.team.proxy', 'dns.tsig_keys', 'dns.cookie_secret'])
        expect(await valueOf(name)).toBe('not set')

      writeFileSync(file, `[dns]\nttl = "9s"\n[log]\ndns_sample = 7\n${WEBHOOK}`)
      server.signal('SIGHUP')
      const note = page.getByText('Restart this server')
      expect(await note.innerText()).toMatch(/new values of: dns\.ttl$/)
      expect(await valueOf('dns.ttl')).toContain('until the restart')

      writeFileSync(file, WEBHOOK)
      server.signal('SIGHUP')
      await note.waitFor({ state: 'detached' })
    })
  },
)
