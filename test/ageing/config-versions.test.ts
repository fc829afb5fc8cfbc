import { expect, test } from 'vitest'
import type { Action } from './operator-actions.ts'
import { SimulatedSite } from './simulated-site.ts'

const CONFIG = { groupName: 'G', dataId: 'app' }

test.each<[string, Action[1]]>([
  ['POST /nacos/v3/admin/cs/config', { ...CONFIG, content: 'bad', appName: 'other' }],
  ['DELETE /nacos/v3/admin/cs/config', CONFIG],
])('a version and its attributes are kept for 30 days after %s', async (...replacement) => {
  await using site = await SimulatedSite.start()
  await site.perform(
    ['POST /nacos/v3/admin/cs/config', { ...CONFIG, content: 'good' }],
    ['PUT /cairn/v1/config/details', { ...CONFIG, desc: 'Shop', appName: 'web', configTags: 'a' }],
  )
  await site.skipDays(100)
  await site.perform(replacement)
  await site.skipDays(29)
  const readFirst = (): Promise<unknown> =>
    site.read('/cairn/v1/config/version', { ...CONFIG, number: '1' })
  expect(await site.read('/cairn/v1/config/versions', CONFIG)).toMatchObject({
    versions: [{ number: 2 }, { number: 1 }],
  })
  expect(await readFirst()).toMatchObject({
    content: 'good',
    about: { description: 'Shop', app: 'web', labels: ['a'] },
  })
  await site.skipDays(2)
  expect(await readFirst()).toMatchObject({ code: 'not_found' })
})
