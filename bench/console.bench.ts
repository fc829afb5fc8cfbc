import { chromium, type Browser, type Page } from 'playwright-core'
import { registerProbed, startProbe } from './access/probe-process.ts'
import { startCairn } from './dns/subjects.ts'
import { formatTable, type Row } from './dns/report.ts'
import { cpuSince, describeMachine, pinSelf, readCpu, SERVER_CORE, sleep } from './process.ts'

// `node bench/console.bench.ts` opens 10,000 services, and a service with 10,000 instances, in a
// real browser. It measures the compressed size of the first load, the time to the first rows, and
// the longest task while scrolling. Unless `--pages-only` is given, it then measures the server
// cost of 50 open windows during 20 instance changes per second, and the DNS and heartbeat latency
// meanwhile. Requires chromium.

const COUNT = 10_000
const TOGETHER = 50
const WINDOWS = 50
const CHANGES_A_SECOND = 20
const SECONDS = 20
const OPENS_WITHIN_MS = 300_000
/** Browser code that sums the transferred bytes of the page and its assets, without API data. */
const LOADED_BYTES = `performance.getEntries()
  .filter(({ entryType, name }) => entryType === 'navigation' || name.includes('/assets/'))
  .reduce((sum, { encodedBodySize }) => sum + encodedBodySize, 0)`

async function register(url: string, service: string, number: number): Promise<void> {
  const ip = `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`
  const query = new URLSearchParams({ serviceName: service, ip, port: '80', ephemeral: 'false' })
  const answer = await fetch(`${url}/nacos/v1/ns/instance?${query.toString()}`, { method: 'POST' })
  if (!answer.ok) throw new Error(await answer.text())
}

async function fill(url: string, nameOf: (number: number) => string): Promise<void> {
  for (let first = 0; first < COUNT; first += TOGETHER) {
    const some = Array.from({ length: TOGETHER }, (_, i) => first + i)
    await Promise.all(some.map((number) => register(url, nameOf(number), number)))
  }
}

/**
 * Opens a page with an empty cache. Measures its size, the time from the start of the navigation to
 * the first rows, and the longest task during 100 wheel events.
 */
async function measurePage(browser: Browser, url: string, name: string): Promise<Row> {
  const page = await browser.newPage({ viewport: { width: 1_440, height: 900 } })
  await page.addInitScript(`
    globalThis.tasks = []
    new PerformanceObserver((list) => {
      tasks.push(...list.getEntries().map(({ duration }) => duration))
    }).observe({ type: 'longtask', buffered: true })
    globalThis.firstRows = Promise.withResolvers()
    setTimeout(() => firstRows.reject(new Error('no rows appeared')), ${OPENS_WITHIN_MS})
    new MutationObserver((_, observer) => {
      if (document.querySelector('tbody .name, tbody .mono') === null) return
      observer.disconnect()
      // The timer runs after the frame has been painted.
      requestAnimationFrame(() => setTimeout(() => firstRows.resolve(performance.now())))
    }).observe(document, { childList: true, subtree: true })
  `)
  await page.goto(url)
  const rowsMs = Number(await page.evaluate('firstRows.promise'))
  await sleep(2_000)
  const bytes = Number(await page.evaluate(LOADED_BYTES))
  await longestTask(page)
  await page.mouse.move(700, 500)
  for (let i = 0; i < 100; i++) {
    await page.mouse.wheel(0, 700)
    await sleep(30)
  }
  const longest = await longestTask(page)
  await page.close()
  return {
    page: name,
    'first load, compressed': `${Math.ceil(bytes / 1_000)} KB`,
    'first rows': `${Math.round(rowsMs)} ms`,
    'longest task while scrolling': longest === 0 ? 'below 50 ms' : `${longest} ms`,
  }
}

/** Returns the longest task since the last call, or 0 if none took 50 ms. */
async function longestTask(page: Page): Promise<number> {
  const longest = await page.evaluate('Math.max(0, ...tasks.splice(0))')
  return Math.round(Number(longest))
}

/** Measures server CPU time and another client's latency with the given number of open windows. */
async function costOf(browser: Browser, windows: number): Promise<Row> {
  const pages = await Promise.all(Array.from({ length: windows }, () => browser.newPage()))
  // All of them share a core.
  for (const page of pages) await page.goto(`${url}/#/`, { timeout: OPENS_WITHIN_MS })
  await sleep(3_000)
  // The windows are on the other core, so a client on this one waits for the server alone.
  const stopProbe = startProbe(cairn, SERVER_CORE)
  const before = readCpu(subject.pid)
  for (let i = 0; i < SECONDS * CHANGES_A_SECOND; i++) {
    await register(url, `changing-${i % 100}`, i)
    await sleep(1_000 / CHANGES_A_SECOND)
  }
  const { run } = cpuSince(subject.pid, before)
  const waited = await stopProbe()
  for (const page of pages) await page.close()
  return {
    open: windows === 0 ? 'no window' : `${windows} windows`,
    'server CPU time': `${Math.round(run / 1e6 / SECONDS)} ms per second`,
    ...waited,
  }
}

const cairn = await startCairn()
const { subject, httpPort } = cairn
await using _ = subject
const url = `http://127.0.0.1:${httpPort}`

async function withBrowser<Found>(job: (browser: Browser) => Promise<Found>): Promise<Found> {
  const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
  const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args })
  try {
    return await job(browser)
  } finally {
    await browser.close()
  }
}

await fill(url, (number) => `service-${number}`)
await fill(url, () => 'large')
await registerProbed(httpPort)
// A server that runs from source bundles the console on the first request.
await (await fetch(url)).text()
console.log(describeMachine())
const rows = await withBrowser(async (browser) => [
  await measurePage(browser, `${url}/#/services`, `${COUNT} services`),
  await measurePage(browser, `${url}/#/services/DEFAULT_GROUP/large`, `${COUNT} instances`),
])
console.log(formatTable(rows))

if (!process.argv.includes('--pages-only')) {
  await pinSelf()
  const costs = await withBrowser(async (browser) => {
    // The first round only warms up.
    await costOf(browser, 0)
    return [await costOf(browser, 0), await costOf(browser, WINDOWS)]
  })
  console.log(formatTable(costs))
}
