import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { resolveSettings } from '../../src/app/settings/read.ts'

interface ComposeService {
  readonly environment: Record<string, string>
  readonly ports: readonly string[]
  readonly networks: { readonly default: { readonly aliases: readonly string[] } }
}

function read(name: string): string {
  return readFileSync(new URL(`../../src/packaging/${name}`, import.meta.url), 'utf8')
}

test('both Containerfiles end in the same image, which requires authentication', () => {
  const [released, fromSource] = ['Containerfile', 'Containerfile.source'].map((name) =>
    read(name)
      .split(/^FROM /m)
      .at(-1),
  )
  expect(fromSource).toBe(released)
  expect(released).not.toContain('CAIRN_ACCESS')
})

test("the Compose file's open server is published on loopback, and knows its names", () => {
  const { services } = parse(read('compose.yaml')) as { services: { cairn: ComposeService } }
  const { environment: env, ports, networks } = services.cairn
  const { settings, mistakes } = resolveSettings(
    { file: undefined, env, flags: [] },
    { name: 'a', cores: 1 },
  )
  expect([mistakes, settings.access.open]).toEqual([[], true])
  expect(settings.http.hosts).toEqual([
    'cairn',
    ...networks.default.aliases,
    'host.docker.internal',
  ])
  expect(ports.filter((port) => !port.startsWith('127.0.0.1:'))).toEqual([])
})
