/**
 * Decides whether a certificate chain may replace the installed ones. The running server and
 * `cairn tls install` both ask here, so every way to renew has the same rules.
 *
 * Cairn does not know which roots its clients trust. It therefore refuses only what the two chains
 * themselves show, in this order:
 *
 * 1. The certificate is not for servers.
 * 2. The file has only an outdated copy of the certificate's intermediate.
 * 3. The file lacks the certificate's issuer, and clients are unlikely to have that issuer.
 * 4. The chain stops below an intermediate that an installed chain has.
 * 5. The certificate lacks a name or an address that a working certificate covers.
 *
 * A complete chain from a new issuer passes, because CAs change their issuers without notice.
 */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { findIntermediates, findIssuers, isSelfSigned } from './chain.ts'
import { isIssuedByHostRoot } from './host-roots.ts'
import type { Certificates } from './pem-files.ts'

/**
 * A line in a certificate file that exempts the file from these rules. `cairn tls install --force`
 * writes it, so that the running server takes the file too. TLS libraries skip text outside the PEM
 * blocks, and the exemption ends when the next renewal replaces the file.
 */
export const FORCE_LINE = '# cairn: force'

/** The extended key usages serverAuth and anyExtendedKeyUsage (RFC 5280 §4.2.1.12). */
const SERVER_USAGES: ReadonlySet<string> = new Set(['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'])
const FULL_CHAIN = 'install the full chain, such as fullchain.pem'

export type Chain = Certificates['certificates']

/** Returns why clients that accept the `installed` chains would reject `chain`, if they would. */
export function findChainDefect(
  chain: Chain,
  installed: readonly Chain[],
  now: Date,
): string | undefined {
  return (
    findWrongUsage(chain) ??
    findMissingIssuer(chain, installed, now) ??
    findLostUpperIntermediate(chain, installed, now) ??
    findLostHosts(chain, installed, now)
  )
}

function findWrongUsage([leaf]: Chain): string | undefined {
  // Node leaves this undefined for a certificate that permits every usage.
  const usages: readonly string[] | undefined = leaf.keyUsage
  if (usages === undefined || usages.some((usage) => SERVER_USAGES.has(usage))) return undefined
  return 'the certificate is not for servers: its extended key usage lacks serverAuth'
}

function findMissingIssuer(
  chain: Chain,
  installed: readonly Chain[],
  now: Date,
): string | undefined {
  const [leaf] = chain
  if (findIssuers(leaf, chain).some((issuer) => isValid(issuer, now))) return undefined
  const [outdated] = findIntermediates(leaf, chain)
  if (outdated !== undefined) return `${describeValidity(outdated)}: get its current version`
  const [lost] = findIntermediates(leaf, installed.flat())
  if (lost !== undefined && !isIssuedByHostRoot(leaf)) return `${describeLoss(lost)}: ${FULL_CHAIN}`
  // The issuer is new. A site whose CA uses intermediates most likely has a new intermediate.
  const usesIntermediates = [chain, ...installed].some(([, ...rest]) =>
    rest.some((each) => !isSelfSigned(each)),
  )
  if (!usesIntermediates || isSelfSigned(leaf) || hasKnownRoot(leaf, installed)) return undefined
  const advice = `${FULL_CHAIN}, or append that issuer's certificate if it is a root`
  return `the file lacks the certificate's issuer ${formatName(leaf.issuer)}: ${advice}`
}

/** Returns true if the leaf's issuer is a root of this host, or of an installed chain. */
function hasKnownRoot(leaf: X509Certificate, installed: readonly Chain[]): boolean {
  const known = installed.flat()
  // A CA may give a new intermediate the name of the old one.
  const isIntermediate = known.some((each) => each.subject === leaf.issuer && !isSelfSigned(each))
  if (!isIntermediate && known.some(({ issuer }) => issuer === leaf.issuer)) return true
  return isIssuedByHostRoot(leaf)
}

/**
 * Follows the chain upwards, and reports if it stops where an installed chain goes on through an
 * intermediate. A CA may drop the cross-signed copy of its root once clients trust that root. Such
 * a copy looks like any other intermediate, so only this host's roots can tell the two apart.
 */
function findLostUpperIntermediate(
  chain: Chain,
  installed: readonly Chain[],
  now: Date,
): string | undefined {
  const [leaf] = chain
  const valid = chain.filter((each) => isValid(each, now))
  const path = listAncestors(leaf, valid)
  if (path.some(isSelfSigned)) return undefined
  const working = installed.flat().filter((each) => isValid(each, now) && !isSelfSigned(each))
  for (const top of path.filter((each) => findIssuers(each, valid).length === 0)) {
    // Compare names, because a CA may give a new intermediate the name of the old one.
    const lost = working.find(({ subject }) => subject === top.issuer && subject !== top.subject)
    if (lost === undefined || path.some(isIssuedByHostRoot)) continue
    const [outdated] = findIntermediates(top, chain)
    if (outdated !== undefined) return `${describeValidity(outdated)}: get its current version`
    return `${describeLoss(lost)}: ${FULL_CHAIN}`
  }
  return undefined
}

/** Lists the issuers of `leaf` among `candidates`, their issuers, and so on. */
function listAncestors(
  leaf: X509Certificate,
  candidates: readonly X509Certificate[],
): readonly X509Certificate[] {
  const ancestors = new Set(findIssuers(leaf, candidates))
  // The loop also visits what it adds, and visits CAs that have signed each other only once.
  for (const ancestor of ancestors) {
    for (const issuer of findIssuers(ancestor, candidates)) ancestors.add(issuer)
  }
  return [...ancestors]
}

/** An expired certificate works for none of its names, so its names hold back no renewal. */
function findLostHosts([leaf]: Chain, installed: readonly Chain[], now: Date): string | undefined {
  const working = installed.map(([each]) => each).filter((each) => isValid(each, now))
  const lost = [...new Set(working.flatMap(listHosts))].filter((host) => !covers(leaf, host))
  if (lost.length === 0) return undefined
  return `the certificate lacks ${lost.join(', ')}, which the installed certificate covers`
}

/** Lists what breaks some clients, depending on the CAs that they trust. */
export function* findChainRisks(
  chain: Chain,
  installed: readonly Chain[],
  now: Date,
): Iterable<string> {
  const [leaf, ...rest] = chain
  const issuerName = formatName(leaf.issuer)
  const [former] = installed.find(([{ issuer }]) => issuer !== leaf.issuer) ?? []
  if (former !== undefined) {
    const change = `from ${formatName(former.issuer)} to ${issuerName}`
    yield `the issuer has changed ${change}; clients must trust the root of the new one`
    if (!isSelfSigned(leaf) && findIssuers(leaf, chain).length === 0)
      yield `the file lacks ${issuerName}; unless that issuer is a root, ${FULL_CHAIN}`
  }
  // CAs drop or outlive the cross-signed top of a chain once clients trust the newer root.
  for (const certificate of rest.filter((each) => !isSelfSigned(each))) {
    if (!isValid(certificate, now)) yield describeValidity(certificate)
    const [lost] = findIntermediates(certificate, installed.flat())
    if (lost && findIssuers(certificate, chain).length === 0) yield describeLoss(lost)
  }
}

/** Lists the names and addresses of a certificate. */
export function listHosts({ subjectAltName = '' }: X509Certificate): readonly string[] {
  return subjectAltName
    .split(', ')
    .flatMap((name) => /^(?:DNS|IP Address):(.+)/.exec(name)?.[1] ?? [])
}

export function covers(leaf: X509Certificate, host: string): boolean {
  return (
    (isIP(host) === 0 ? leaf.checkHost(host) : leaf.checkIP(host.replace(/%.*/, ''))) !== undefined
  )
}

function isValid({ validFromDate, validToDate }: X509Certificate, now: Date): boolean {
  return validFromDate <= now && now <= validToDate
}

function describeValidity({ subject, validFromDate, validToDate }: X509Certificate): string {
  const period = `from ${validFromDate.toISOString()} to ${validToDate.toISOString()}`
  return `the intermediate ${formatName(subject)} is valid only ${period}`
}

function describeLoss({ subject }: X509Certificate): string {
  return `the file lacks the intermediate ${formatName(subject)}, which the installed chain has`
}

/** Node gives an empty distinguished name as undefined. */
function formatName(name: string | undefined): string {
  return JSON.stringify(name?.replaceAll('\n', ', ') ?? '')
}
