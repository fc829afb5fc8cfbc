import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

const RELEASED = join(import.meta.dirname, '../../released')

/** Returns the path of every field in a JSON value, such as `instances[].override.by`. */
function fieldPaths(value: unknown, path = ''): readonly string[] {
  if (Array.isArray(value)) return value.flatMap((item) => fieldPaths(item, `${path}[]`))
  if (typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, field]) => {
    const fieldPath = path === '' ? name : `${path}.${name}`
    return [fieldPath].concat(fieldPaths(field, fieldPath))
  })
}

test.each(globSync('*/responses.txt', { cwd: RELEASED }))(
  'responses keep every JSON field listed in %s',
  async (file) => {
    await using server = await TestServer.start()
    const entries = readFileSync(join(RELEASED, file), 'utf8').matchAll(/^(\S.*)\n(?: {2}(.*))?/gm)
    for (const [, request = '', fields] of entries) {
      const [method = '', path = '', body = null] = request.split(' ')
      const check = async (): Promise<void> => {
        const response = await sendRequest(server.url + path, { method, body })
        const text = await response.text()
        const present = fields === undefined ? [] : fieldPaths(JSON.parse(text))
        const missing = fields?.split(' ').filter((field) => !present.includes(field)) ?? []
        expect([request, response.status, missing]).toEqual([request, 200, []])
      }
      // The history is written in the background.
      await (method === 'GET' ? eventually(check) : check())
    }
  },
)
