import { expect, test } from 'vitest'
import { listBroken, routeOf } from '../../released/breaks.ts'
import { readInterface } from '../../released/releases.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

/** Returns the path of every field in a JSON value, such as `instances[].override.by`. */
function fieldPaths(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldPaths(item, `${path}[]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, field]) => {
    const fieldPath = path === '' ? name : `${path}.${name}`
    return [fieldPath].concat(fieldPaths(field, fieldPath))
  })
}

test('responses keep every JSON field of the last release', async () => {
  await using server = await TestServer.start()
  const brokenFields = new Set(listBroken('responseFields'))
  const missingFields = new Set<string>()
  const entries = readInterface('responses.txt').matchAll(/^(\S.*)\n(?: {2}(.*))?/gm)
  for (const [, request = '', fields] of entries) {
    if (listBroken('routes').includes(routeOf(request))) continue
    const [method = '', path = '', body = null] = request.split(' ')
    const check = async (): Promise<readonly string[]> => {
      const response = await sendRequest(server.url + path, { method, body })
      const text = await response.text()
      const isRefused = listBroken('requests').includes(request)
      expect(response.status !== 200, `${request}: ${response.status} ${text}`).toBe(isRefused)
      if (isRefused || fields === undefined) return []
      const present = fieldPaths(JSON.parse(text))
      const missing = fields
        .split(' ')
        .filter((field) => !present.includes(field))
        .map((field) => `${routeOf(request)} ${field}`)
      expect(missing.filter((field) => !brokenFields.has(field))).toEqual([])
      return missing
    }
    // The history is written in the background.
    const missing = await (method === 'GET' ? eventually(check) : check())
    for (const field of missing) missingFields.add(field)
  }
  expect(missingFields).toEqual(brokenFields)
})
