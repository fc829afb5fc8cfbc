import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { Result, RunOptions } from 'axe-core'
import type { Page } from 'playwright-core'

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8')
/** Browser locales for the console's two languages. */
export const LOCALES = ['en-GB', 'zh-CN'] as const
const WIDTHS = [390, 1_024, 1_440]
/** The width between the other two has no elements of its own, so axe skips it. */
const WIDTH_WITHOUT_AXE = 1_024
const HEIGHT = 900
/** A theme changes only colours, so the dark theme needs only the contrast rule. */
const CONTRAST: RunOptions = { runOnly: ['color-contrast'] }
/** A directory that receives a screenshot of every audited view. */
const SCREENSHOTS = process.env['SCREENSHOTS']

/**
 * Browser code that lists the outermost elements that extend beyond the viewport, their panel or
 * their dialog. Content that its container clips or scrolls is exempt, except for a table.
 */
const FIND_OVERFLOW = `(async () => {
  await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))
  const { clientWidth, scrollWidth } = document.documentElement
  const found = scrollWidth > clientWidth ? ['the page is ' + scrollWidth + ' px wide'] : []
  const visit = (element, limit) => {
    // The invisible shield stays at the place of the last click while the window is resized.
    if (element.matches('.click-shield')) return
    const { right, width } = element.getBoundingClientRect()
    const { overflowX, position } = getComputedStyle(element)
    const edge = position === 'fixed' ? clientWidth : limit
    if (width > 0 && right > edge + 1) {
      found.push(Math.round(right - edge) + ' px beyond its container: ' + element.outerHTML.slice(0, 160))
      return
    }
    const isBox = element.matches('.panel, dialog')
    if (overflowX !== 'visible' && !isBox && !element.querySelector(':scope > table')) return
    for (const child of element.children) visit(child, isBox ? right : edge)
  }
  visit(document.body, clientWidth)
  return found
})()`

/** Returns what overflows horizontally once the window has the given width. */
export async function findOverflow(page: Page, width: number): Promise<string[]> {
  await page.setViewportSize({ width, height: HEIGHT })
  return page.evaluate<string[]>(FIND_OVERFLOW)
}

/**
 * Returns the layout and accessibility defects of the page as it is, including an open dialog:
 * horizontal overflow at 390, 1,024 and 1,440 px, and axe violations in both themes. Each defect
 * starts with `label`. Call it once for each of `LOCALES`.
 */
export async function auditPage(page: Page, label: string): Promise<readonly string[]> {
  const original = page.viewportSize()
  const found: string[] = []
  if (await page.evaluate("typeof axe === 'undefined'")) await page.evaluate(AXE)
  for (const width of WIDTHS) {
    const defects = await findOverflow(page, width)
    if (SCREENSHOTS !== undefined) {
      const language = await page.evaluate<string>('document.documentElement.lang')
      const name = `${label.replaceAll(/\W+/g, '-').slice(-100)}-${language}-${width}.png`
      await page.screenshot({ path: join(SCREENSHOTS, name), fullPage: true })
    }
    if (width !== WIDTH_WITHOUT_AXE) defects.push(...(await findViolations(page)))
    found.push(...defects.map((defect) => `${label} at ${width} px: ${defect}`))
  }
  if (original !== null) await page.setViewportSize(original)
  return found
}

/** Audits an English page in both languages without reloading it, so an open dialog stays. */
export async function auditLanguages(page: Page, label: string): Promise<readonly string[]> {
  const found: string[] = []
  for (const next of ['zh-CN', 'en']) {
    found.push(...(await auditPage(page, label)))
    await page.locator(`.top-end > button[lang="${next}"]`).dispatchEvent('click')
    await page.locator(`html[lang="${next}"]`).waitFor()
  }
  return found
}

/** Returns only the violations. Describing and transferring every passed element is slow. */
function runAxe(page: Page, options: RunOptions = {}): Promise<readonly Result[]> {
  const json = JSON.stringify({ ...options, resultTypes: ['violations'] } satisfies RunOptions)
  return page.evaluate(`axe.run(${json}).then(({ violations }) => violations)`)
}

async function findViolations(page: Page): Promise<readonly string[]> {
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' })
  const dark = await runAxe(page, CONTRAST)
  await page.emulateMedia({ colorScheme: 'light' })
  const light = await runAxe(page)
  return [...light, ...dark].flatMap(({ id, nodes }) =>
    nodes.map(({ html, failureSummary }) => `${id}: ${html} ${failureSummary}`),
  )
}
