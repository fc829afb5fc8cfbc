import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { readCgroupLimit } from '../../src/app/cgroup-limit.ts'

const V2 = '0::/a.slice/cairn.service\n'
const V1 = '5:cpu,cpuacct:/\n4:memory:/a/b\n0::/\n'
const OWN = 'a.slice/cairn.service/memory.max'
const UNLIMITED_V1 = '9223372036854771712'

test.each<[string, number, string, Record<string, string>]>([
  ['its own cgroup', 512, V2, { [OWN]: '512', 'a.slice/memory.max': '1024' }],
  ['a parent slice', 512, V2, { [OWN]: 'max', 'a.slice/memory.max': '512' }],
  ['MemoryHigh=', 256, V2, { [OWN]: '512', 'a.slice/memory.high': '256' }],
  ['a container', 512, '0::/\n', { 'memory.max': '512' }],
  [
    'a parent in cgroup v1',
    512,
    V1,
    { 'memory/a/b/memory.limit_in_bytes': UNLIMITED_V1, 'memory/a/memory.limit_in_bytes': '512' },
  ],
  ['a container in cgroup v1', 512, V1, { 'memory/memory.limit_in_bytes': '512' }],
  ['unlimited cgroups', Infinity, V2, { [OWN]: 'max', 'b.slice/memory.max': '512' }],
  ['a system without cgroups', Infinity, '', {}],
])('with %s, the memory limit is %d', (_, limit, membership, files) => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'cairn-cgroup-'))
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root.path, path)), { recursive: true })
    writeFileSync(join(root.path, path), text)
  }
  if (membership !== '') write('proc/self/cgroup', membership)
  for (const [path, text] of Object.entries(files)) write(`sys/fs/cgroup/${path}`, `${text}\n`)
  expect(readCgroupLimit(root.path)).toBe(limit)
})
