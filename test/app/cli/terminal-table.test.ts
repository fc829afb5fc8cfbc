import { expect, onTestFinished, test } from 'vitest'
import { ChangeReport } from '../../../src/app/cli/changes.ts'
import { describeCommandFailure } from '../../../src/app/cli/exit-codes.ts'
import { formatTerminalTable } from '../../../src/app/cli/terminal-table.ts'
import { humanize } from '../../../src/app/cli/terminal.ts'

const SCREEN = { width: 80, hasColor: false, now: Date.parse('2026-01-01T12:00:00Z') }
const DUBBO = 'providers:com.example.shop.order.api.OrderQueryService:1.0.0:prod'
const UUID = '7f3c2a9e-0000-4000-8000-000000000001'

function table(row: Readonly<Record<string, string>>, screen = {}): string {
  const columns = Object.entries(row).map(([field, cell]) => ({
    field,
    heading: field.toUpperCase(),
    cells: [cell],
  }))
  return formatTerminalTable(columns, { ...SCREEN, ...screen })
}

test.each([80, 120])('long names fit in %i columns and lose no text', (width) => {
  const row = {
    service: DUBBO,
    status: 'down',
    namespace: UUID,
    dns: `${DUBBO}.${UUID}`,
    note: 'all instances are unhealthy',
  }
  const lines = table(row, { width }).split('\n')
  expect(lines.filter(({ length }) => length > width)).toEqual([])
  for (const word of [DUBBO, UUID, 'down', 'unhealthy']) expect(lines.join('\n')).toContain(word)
})

test('empty and default columns are hidden, and wide characters stay aligned', () => {
  expect(
    table({ name: '订单服务', group: 'DEFAULT_GROUP', role: '', since: '2026-01-01T11:55:00Z' }),
  ).toBe('NAME      SINCE\n订单服务  5 min ago\n')
})

test('only the status has a colour', () => {
  expect(table({ name: 'down', status: 'down' }, { hasColor: true })).toBe(
    'NAME  STATUS\ndown  \u001B[31mdown\u001B[39m\n',
  )
})

test.each([
  ['DEFAULT_GROUP@@web is down since 2026-01-01T11:00:00.000Z', 'web is down for 1 h'],
  ['expires by 2026-01-01T12:00:02.500Z', 'expires in 3 s'],
  ['overridden until 2026-01-01T20:00:00Z', 'overridden for 8 h'],
])('a terminal shows "%s" as "%s"', (text, shown) => {
  expect(humanize(text, SCREEN)).toBe(shown)
})

test.each(['built=TIME', 'app-TIME', 'TIME.json', 'cairn history --at TIME'])(
  'a terminal keeps the timestamp in %s',
  (pattern) => {
    const text = pattern.replace('TIME', '2026-01-01T11:00:00Z')
    expect(humanize(text, SCREEN)).toBe(text)
  },
)

test('changes and errors keep their values on a terminal, except for control characters', () => {
  const { isTTY } = process.stdout
  Object.assign(process.stdout, { isTTY: true, hasColors: () => false })
  onTestFinished(() => void Object.assign(process.stdout, { isTTY }))
  const text = 'DEFAULT_GROUP@@web \u001B[2J 2026-01-01T11:00:00Z'
  const shown = 'web ?[2J 2026-01-01T11:00:00Z\n'
  let printed = ''
  const write = (line: string): void => void (printed += line)
  new ChangeReport({ output: 'table' }, { write, writeStderr: write }).add(text)
  expect(printed).toBe(shown)
  expect(describeCommandFailure(new Error(`${text}\nadvice`)).text).toBe(`cairn: ${shown}advice\n`)
})

test('a namespace that all rows share moves above a table that is too wide', () => {
  const columns = [
    { field: 'service', heading: 'SERVICE', cells: [DUBBO, 'web'] },
    { field: 'namespace', heading: 'NAMESPACE', cells: [UUID, UUID] },
  ]
  expect(formatTerminalTable(columns, SCREEN)).toBe(
    `In namespace ${UUID}:\nSERVICE\n${DUBBO}\nweb\n`,
  )
})
