import type { CertificateKeyPair } from '../../../adapters/certificates/authority.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'

/** Everything that a host needs to become a member, including its private key. */
export interface MemberSetup extends CertificateKeyPair {
  readonly name: string
  /** The members that run a Cairn server, as listed in `cluster.members`. */
  readonly members: readonly MemberSetting[]
  /** The members that run etcd: all servers, plus the witness if there is one. */
  readonly voters: readonly MemberSetting[]
  /** etcd derives the ID of a cluster from this text when it forms one, and ignores it later. */
  readonly etcdToken: string
  /** The CA certificate in PEM format. */
  readonly ca: string
  /** The CA key. A witness does not get it. */
  readonly caKey?: string | undefined
}
