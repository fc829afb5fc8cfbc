import { expect, test } from 'vitest'
import { parseEtcdStatus } from '../../../src/adapters/etcd/errors.ts'

// `unavailable` guarantees that nothing was applied, so another etcd endpoint can be tried.
test.each([
  { status: 14, text: 'etcdserver: no leader', code: 'unavailable' },
  { status: 14, text: 'etcdserver: rpc not supported for learner', code: 'unavailable' },
  { status: 14, text: 'etcdserver: server stopped', code: 'timeout' },
  { status: 14, text: 'etcdserver: request timed out', code: 'timeout' },
  { status: 8, text: 'etcdserver: mvcc: database space exceeded', code: 'timeout' },
  { status: 8, text: 'etcdserver: too many requests', code: 'overloaded' },
  { status: 8, text: 'grpc: received message larger than max (9 vs. 8)', code: 'invalid_argument' },
  { status: 3, text: 'etcdserver: invalid auth token', code: 'unauthenticated' },
])('the etcd error "$text" maps to $code', ({ status, text, code }) => {
  const headers = { 'grpc-status': `${status}`, 'grpc-message': encodeURIComponent(text) }
  expect(parseEtcdStatus('http://etcd', headers)).toMatchObject({ code })
})
