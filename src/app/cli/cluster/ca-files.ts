import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { CertificateKeyPair } from '../../../adapters/certificates/authority.ts'
import { asObject, parseJson } from '../../../kernel/json.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { formatJson } from '../format-output.ts'
import { PRIVATE_FILE_MODE, PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import { parseClusterPlan, clusterPlanToJson, type ClusterPlan } from './plan.ts'

/**
 * The cluster's CA certificate, CA key and member list. They are stored beside the settings file on
 * the host that ran `cairn cluster init`. Only root can read the key.
 */
export interface ClusterAuthority extends CertificateKeyPair {
  readonly plan: ClusterPlan
}

function pathOf(settingsFile: string, name: 'ca.key' | 'ca.crt' | 'members.json'): string {
  return join(dirname(settingsFile), 'cluster', name)
}

export function hasAuthority(settingsFile: string): boolean {
  return existsSync(pathOf(settingsFile, 'ca.key'))
}

export function saveAuthority(settingsFile: string, { cert, key, plan }: ClusterAuthority): void {
  writeOwnedFile(
    pathOf(settingsFile, 'members.json'),
    formatJson(clusterPlanToJson(plan)),
    PUBLIC_FILE_MODE,
  )
  writeOwnedFile(pathOf(settingsFile, 'ca.crt'), cert, PUBLIC_FILE_MODE)
  writeOwnedFile(pathOf(settingsFile, 'ca.key'), key, PRIVATE_FILE_MODE)
}

export function readAuthority(settingsFile: string): ClusterAuthority {
  const [key, cert, members] = (['ca.key', 'ca.crt', 'members.json'] as const).map((name) => {
    const path = pathOf(settingsFile, name)
    if (existsSync(path)) return readFileSync(path, 'utf8')
    const message = `${path} does not exist: run this on the host that ran \`cairn cluster init\``
    throw new CairnError('not_found', message)
  })
  return {
    key: key ?? '',
    cert: cert ?? '',
    plan: parseClusterPlan(asObject(parseJson(members ?? ''))),
  }
}
