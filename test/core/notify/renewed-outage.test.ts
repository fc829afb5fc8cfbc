import { expect, test } from 'vitest'
import { Outages } from '../../../src/core/notify/outage-debouncer.ts'

test.each([true, false])('a renewed outage is reported once, with isDown %s', (isDown) => {
  const outages = new Outages<string>()
  outages.observe('web', true, 'old', 0)
  outages.takeDue(10_000)
  outages.renew('web', 'new', 20_000)
  outages.observe('web', isDown, 'new', 21_000)
  expect(outages.takeDue(40_000)).toEqual([{ isDown, about: 'new' }])
  expect(outages.takeDue(80_000)).toEqual([])
})
