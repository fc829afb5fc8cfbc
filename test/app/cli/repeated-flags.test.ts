import { expect, test } from 'vitest'
import { parseCommandLine } from '../../../src/app/cli/argv.ts'

test.each([
  ['instance add web :80 --metadata a=1 --metadata b=2', 'metadata', 'a=1,b=2'],
  ['user add ann --role ops --role reader@prod', 'role', 'ops,reader@prod'],
  ['zone key add dhcp --types A --types PTR', 'types', 'A,PTR'],
  ['instance add web :80 --weight 1 --weight 2', 'weight', '2'],
])('%s gives --%s the value %s', (line, flag, value) => {
  expect(parseCommandLine(line.split(' '), []).options.get(flag)).toBe(value)
})
