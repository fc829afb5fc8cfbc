import {
  createAuthority,
  issueCertificate,
  type CertificateKeyPair,
} from '../../../adapters/certificates/authority.ts'
import { assert } from '../../../kernel/assert.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { hasAuthority, saveAuthority } from './ca-files.ts'
import { PRIVATE_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { formatMemberFile, type MemberFile } from './member-file.ts'
import { withSources, type ClusterPlan } from './plan.ts'
import type { InitialMembers } from './usage.ts'

/**
 * Creates a cluster CA and saves it beside the settings file. Returns one file per member, to be
 * passed to `cairn cluster join` on that member. `sources` lists additional IP addresses from which
 * this host connects to its peers; they are added to this host's certificate.
 */
export async function initCluster(
  { servers, witness }: InitialMembers,
  settingsFile: string,
  now: Date,
  sources: readonly MemberSetting[] = [],
): Promise<readonly MemberFile[]> {
  if (hasAuthority(settingsFile)) {
    const message =
      'this host has already created a cluster; to issue new member files, ' +
      'run `cairn cluster renew`'
    throw new CairnError('already_exists', message)
  }
  const voters = witness === undefined ? servers : [...servers, witness]
  const plan = withSources(newPlan(servers, voters, now), sources)
  const authority = await createAuthority(now)
  const files = await issueMemberFiles(authority, plan, now)
  saveAuthority(settingsFile, { ...authority, plan })
  return files
}

/**
 * Creates a new CA for a cluster that has been reduced to the one surviving member `self`. Returns
 * that member's new certificate and cluster settings.
 */
export async function reinitCluster(
  self: MemberSetting,
  settingsFile: string,
  now: Date,
): Promise<MemberFile> {
  const plan = newPlan([self], [self], now)
  const authority = await createAuthority(now)
  const [file] = await issueMemberFiles(authority, plan, now)
  assert(file !== undefined, 'one member has one file')
  saveAuthority(settingsFile, { ...authority, plan })
  return file
}

function newPlan(
  members: readonly MemberSetting[],
  voters: readonly MemberSetting[],
  now: Date,
): ClusterPlan {
  const token = `cairn-${now.getTime().toString(36)}`
  return { members, voters, token, added: [], sources: [] }
}

/**
 * Issues a new certificate for each member in `plan`. Returns, for each member, the file that it
 * needs for `cairn cluster join`.
 */
export function issueMemberFiles(
  authority: CertificateKeyPair,
  plan: ClusterPlan,
  now: Date,
): Promise<readonly MemberFile[]> {
  const issue = async (member: MemberSetting): Promise<MemberFile> => {
    const { name, host } = member
    const sources = plan.sources.filter((source) => source.name === name)
    const subject = { name, hosts: [host, ...sources.map((source) => source.host)] }
    const identity = await issueCertificate(authority, subject, now)
    const state = plan.added.includes(name) ? 'existing' : 'new'
    return { name: member.name, state, ...plan, ca: authority.cert, ...identity }
  }
  return Promise.all(plan.voters.map(issue))
}

/** Writes a member file to the working directory and returns its path. */
export function saveMemberFile(file: MemberFile): string {
  const path = `${file.name}.cairn-member.json`
  writeOwnedFile(path, formatMemberFile(file), PRIVATE_FILE_MODE)
  return path
}
