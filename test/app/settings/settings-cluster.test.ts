import { expect, test } from 'vitest'
import { resolveSettings } from '../../../src/app/settings/read.ts'

const HOST = { name: 'A.example.org', cores: 2 }
const REST = { ca: 'ca.crt', cert: 'a.crt', key: 'a.key', etcd: 'https://10.0.0.1:2379/' }

function read(input: Readonly<Record<string, string>>) {
  const flags = Object.entries(input).map(([leaf, text]) => {
    return { key: `cluster.${leaf}`, written: `--cluster.${leaf}`, text }
  })
  return resolveSettings({ file: undefined, env: {}, flags }, HOST)
}

test('by default a server is standalone and named after the first label of its host', () => {
  const { settings, mistakes } = read({})
  expect(mistakes).toEqual([])
  expect(settings.server.name).toBe('a')
  expect(settings.cluster.members).toEqual([])
})

test('members have a name, an address and a port', () => {
  const members = 'a=10.0.0.1,b=[2001:db8::1]:7000,c=c.example.org'
  const { settings, mistakes } = read({ members, ...REST })
  expect(mistakes).toEqual([])
  expect(settings.cluster.members).toMatchObject([
    { name: 'a', host: '10.0.0.1', port: 7848 },
    { name: 'b', host: '2001:db8::1', port: 7000 },
    { name: 'c', host: 'c.example.org', port: 7848 },
  ])
  expect(settings.cluster.etcd).toEqual(['https://10.0.0.1:2379'])
})

test.each([
  [{ members: 'b=10.0.0.1' }, 'cluster.members: server.name is "a", which is not one of b'],
  [{ members: 'a=10.0.0.1,a=10.0.0.2', ...REST }, 'cluster.members: "a" appears twice'],
  [
    { members: 'a=10.0.0.1,b=10.0.0.2', etcd: 'http://10.0.0.1:2379' },
    'cluster.members: a cluster of several members requires cluster.ca, cluster.cert, cluster.key',
  ],
  [{ members: '10.0.0.1' }, 'expected a member such as a=10.0.0.1'],
  [{ members: 'A=10.0.0.1' }, 'expected a member such as a=10.0.0.1'],
  [{ members: 'a=2001:db8::1' }, 'expected a member such as a=10.0.0.1'],
  [{ members: 'a=10.0.0.1:0' }, 'expected a member such as a=10.0.0.1'],
  [{ etcd: '10.0.0.1:2379' }, 'expected a URL such as https://10.0.0.1:2379'],
  [{ etcd: 'https://10.0.0.1:2379/v3' }, 'expected a URL such as https://10.0.0.1:2379'],
])('rejects %j', (input, what) => {
  const errors = read(input).mistakes
  expect(errors).toHaveLength(1)
  expect(errors[0]?.what).toContain(what)
})
