import type { X509Certificate } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { expandWildcards } from '../../../adapters/dns/local-addresses.ts'
import { readFileSync } from '../../../adapters/files/owner-fs.ts'
import {
  covers,
  findChainDefect,
  findChainRisks,
  FORCE_LINE,
  listHosts,
  type Chain,
} from '../../../adapters/tls/judge-chain.ts'
import { readAuthorities, readKeyPair } from '../../../adapters/tls/pem-files.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { PRIVATE_FILE_MODE, replaceFile, writeOwnedFile } from '../../owned-files.ts'
import { AcceptedPair } from '../../server/accepted-pair.ts'
import { advertisedHost } from '../../server/advertised-host.ts'
import { planSettingEdits } from '../../settings/edit.ts'
import type { Settings } from '../../settings/settings.ts'
import { formatTomlString } from '../../settings/value-types.ts'
import { warn } from '../changes.ts'
import type { CommandContext } from '../command-types.ts'
import { awaitCertificate } from './served-certificate.ts'

/** Node spells out the zeros of a certificate's IPv6 addresses. */
const LOOPBACK = /^(?:localhost|127\.[\d.]+|[0:]+:1)$/

const OUTCOMES = {
  served: 'The server serves the certificate.',
  stopped: 'The server is not running. It will serve the certificate when it starts.',
  restart: 'To serve the certificate, restart one server at a time: systemctl restart cairn',
} as const

/** Runs `cairn tls install`, and returns the exit code. */
export async function installCertificate(
  [certFile = '', keyFile = '']: readonly string[],
  context: Pick<CommandContext, 'local' | 'write' | 'writeStderr'>,
  isForced: boolean,
): Promise<number> {
  const { settings, file } = context.local
  if (file === undefined || !existsSync(settings.server.dataDir)) {
    const advice = 'run this on a server that has started once, or name its file with --config'
    throw new CairnError('not_found', `found no settings file or no data directory: ${advice}`)
  }
  const pair = readKeyPair(
    { setting: 'the certificate', path: certFile },
    { setting: 'the key', path: keyFile },
    readFileSync,
  )
  if (pair.defect !== undefined) throw invalid(pair.defect)
  const [leaf] = pair.certificates
  const installed = readInstalledChains(settings)
  if (!isForced) checkReplacement(pair.certificates, installed)
  const { cert, key } = chooseTargets(settings)
  const edits = (['http', 'grpc', 'dns'] as const)
    .filter((section) => section !== 'dns' || isSharedWithDns(settings))
    .filter((section) => settings[section].tlsCert !== cert || settings[section].tlsKey !== key)
    .flatMap((section): [string, string][] => [
      [`${section}.tls_cert`, formatTomlString(cert)],
      [`${section}.tls_key`, formatTomlString(key)],
    ])
  const texts = planSettingEdits(file, 'tls.toml', Object.fromEntries(edits))
  writeOwnedFile(key, pair.key, PRIVATE_FILE_MODE)
  // The file of the chain may hold the key too.
  writeOwnedFile(cert, isForced ? `${pair.pem}\n${FORCE_LINE}\n` : pair.pem, PRIVATE_FILE_MODE)
  context.write(`Installed ${cert} and ${key}, valid until ${leaf.validToDate.toISOString()}\n`)
  for (const [path, text] of texts) {
    if (existsSync(path)) replaceFile(path, text)
    else writeOwnedFile(path, text, statSync(file).mode & 0o777, file)
    context.write(`Changed ${path}\n`)
  }
  for (const risk of findChainRisks(pair.certificates, installed, new Date())) warn(context, risk)
  for (const host of findMissingHosts(leaf, settings))
    warn(context, `the certificate lacks ${host}, so clients that use that address will reject it`)
  const outcome = texts.size > 0 ? 'restart' : await awaitCertificate(pair.certificates, settings)
  context.write(`${OUTCOMES[outcome]}\n`)
  return 0
}

/** Returns true if DNS has the certificate of HTTP, which would expire if it were left behind. */
function isSharedWithDns({ dns, http }: Settings): boolean {
  return dns.tlsCert !== '' && resolve(dns.tlsCert) === resolve(http.tlsCert)
}

/**
 * Returns paths in the data directory, the only place where a dynamic user can own a file. Skips
 * the files of the member's certificate, and of a certificate that only DNS has.
 */
function chooseTargets(settings: Settings): Readonly<Record<'cert' | 'key', string>> {
  const { server, http, dns, cluster } = settings
  const dataDir = resolve(server.dataDir)
  const ofDns = isSharedWithDns(settings) ? [] : [dns.tlsCert, dns.tlsKey]
  const taken = new Set(
    [cluster.ca, cluster.cert, cluster.key, ...ofDns].map((path) => resolve(path)),
  )
  const isFree = (path: string): boolean => dirname(path) === dataDir && !taken.has(path)
  let { tlsCert: cert, tlsKey: key } = http
  for (let n = 1; cert === key || !isFree(cert) || !isFree(key); n++) {
    const stem = join(dataDir, n === 1 ? 'server' : `server-${n}`)
    cert = `${stem}.crt`
    key = `${stem}.key`
  }
  return { cert, key }
}

/** Returns the advertised and configured addresses that a certificate lacks, except loopback. */
function findMissingHosts(leaf: X509Certificate, { server, cluster }: Settings): readonly string[] {
  const wildcards = ['0.0.0.0', '::']
  const local = expandWildcards(wildcards)
  const advertised =
    cluster.members.find(({ name }) => name === server.name)?.host ??
    advertisedHost(server.listen, local, server.name)
  const named = [advertised, ...server.listen].filter(
    (host) => ![...wildcards, '127.0.0.1', '::1'].includes(host),
  )
  if (named.length > 0) return [...new Set(named)].filter((host) => !covers(leaf, host))
  // A server listens only on loopback until it joins, and may then use any address of its host.
  const isForNetwork = listHosts(leaf).some((host) => !LOOPBACK.test(host))
  if (!isForNetwork || local.some((host) => !LOOPBACK.test(host) && covers(leaf, host))) return []
  return [advertisedHost(wildcards, local, server.name)]
}

/** Prefers the chains that the server has accepted, because the files may hold a refused one. */
function readInstalledChains(settings: Settings): readonly Chain[] {
  return (['http', 'grpc'] as const).flatMap((section) => {
    const { tlsCert: cert, tlsKey: key } = settings[section]
    const accepted = new AcceptedPair(settings.server.dataDir, { section, cert, key }).read()
    if (accepted !== undefined) return [accepted.certificates]
    try {
      return [readAuthorities({ setting: 'tls_cert', path: cert }, readFileSync).certificates]
    } catch {
      // A missing or damaged certificate must be replaceable.
      return []
    }
  })
}

/** Throws if clients would reject `chain`, or some that accept the `installed` chains would. */
function checkReplacement(chain: Chain, installed: readonly Chain[]): void {
  const defect = findChainDefect(chain, installed, new Date())
  if (defect !== undefined)
    throw invalid(`${defect}. Nothing was changed. If all clients accept the file, add --force`)
}
