import { readFileSync } from 'node:fs'
import type { EtcdAccess } from '../adapters/etcd/client.ts'
import { invalid } from '../kernel/errors.ts'
import { isGarbled } from './settings/garbled.ts'
import type { ClusterSettings } from './settings/sections/cluster.ts'

/** How this member reaches etcd, with its certificate as it is now; undefined: it has none. */
export function etcdAccess(cluster: ClusterSettings): EtcdAccess | undefined {
  const { etcd: urls, ca, cert, key, etcdUser: user, etcdPasswordFile } = cluster
  if (urls.length === 0) return undefined
  const tls = { ca: textOf(ca), cert: textOf(cert), key: textOf(key) }
  const password = textOf(etcdPasswordFile)?.trim() ?? ''
  if (isGarbled(password)) {
    throw invalid(`${etcdPasswordFile} is not UTF-8 text (cluster.etcd_password_file)`)
  }
  return { urls, tls, user, password }
}

function textOf(path: string): string | undefined {
  return path === '' ? undefined : readFileSync(path, 'utf8')
}
