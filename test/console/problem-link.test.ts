import { expect, test } from 'vitest'
import type { ClusterProblemJson } from '../../src/api/cluster.ts'
import { problemLinkOf } from '../../src/console/pages/overview/problem-link.ts'
import { listNames } from '../../src/core/problems/list-names.ts'

const TEXTS = { message: '', effect: '', advice: '', command: '' }
const OF_MEMBER = { ...TEXTS, severity: 'warning', area: 'server', members: ['vm'] } as const

test.each<[Partial<ClusterProblemJson> & { code: string }, object]>([
  [
    { code: 'alias_broken', detail: listNames(['crm.lan', 'wiki.lan']) },
    { path: ['records'], query: { search: 'crm.lan' }, subject: 'crm.lan' },
  ],
  [
    { code: 'deleted_in_use', detail: 'orders.nacos, deleted by ann, asked for by 10.0.0.7' },
    { path: ['dns'], query: { name: 'orders.nacos' }, subject: 'orders.nacos' },
  ],
  [
    { code: 'zone_unfinished', subjects: ['lan'] },
    { path: ['records'], subject: 'lan' },
  ],
  [
    { code: 'credentials_expired', subjects: ['app'] },
    { path: ['people'], subject: 'app' },
  ],
  [
    { code: 'host_down', subjects: ['10.0.0.7'] },
    { path: ['hosts', '10.0.0.7'], subject: '10.0.0.7' },
  ],
  [{ code: 'disk_low' }, { path: ['cluster'], subject: 'vm' }],
])('the problem %j links to the page that shows its subject', (fields, link) => {
  expect(problemLinkOf({ ...OF_MEMBER, subjects: [], ...fields })).toEqual(link)
})
