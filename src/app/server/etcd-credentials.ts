import { readFileSync } from '../../adapters/files/owner-fs.ts'
import type { EtcdClientOptions } from '../../adapters/etcd/client.ts'
import { readEtcdPassword } from './cluster-credentials.ts'
import type { ClusterSection } from '../settings/sections/cluster.ts'

/** Reads a command's etcd credentials from files. Returns undefined if etcd is not used. */
export function readEtcdAccess(cluster: ClusterSection): EtcdClientOptions | undefined {
  const { etcd: urls, ca, cert, key, etcdUser: user } = cluster
  if (urls.length === 0) return undefined
  const tls = { ca: textOf(ca), cert: textOf(cert), key: textOf(key) }
  return { urls, tls, user, password: readEtcdPassword(cluster).value }
}

function textOf(path: string): string | undefined {
  return path === '' ? undefined : readFileSync(path, 'utf8')
}
