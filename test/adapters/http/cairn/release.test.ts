import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const DEFINITION = JSON.stringify({ instances: ['10.0.0.2:80'] })

test('a request lists each service once', async () => {
  await using http = new HttpFixture()
  const list = JSON.stringify([{ serviceName: 'web' }, { serviceName: 'DEFAULT_GROUP@@web' }])
  const reply = await http.text('POST /cairn/v1/definitions/impact', `definitions=${list}&owner=a`)
  expect(reply).toContain('listed twice')
})

test.each(['prepare', 'check', 'switch'])('the step %s of 0.11.0 changes nothing', async (step) => {
  await using http = new HttpFixture()
  const form = `serviceName=web&definition=${DEFINITION}&step=${step}`
  expect(await http.text('PUT /cairn/v1/service/definition', form)).toContain('upgrade the cairn')
  expect(await http.text('GET /cairn/v1/service?serviceName=web')).toContain('not_found')
})
