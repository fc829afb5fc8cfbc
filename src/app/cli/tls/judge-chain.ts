import type { X509Certificate } from 'node:crypto'
import { findIntermediates, findIssuers, isSelfSigned } from '../../../adapters/tls/chain.ts'
import type { Certificates } from '../../../adapters/tls/pem-files.ts'

/** The extended key usages serverAuth and anyExtendedKeyUsage (RFC 5280 §4.2.1.12). */
const SERVER_USAGES: ReadonlySet<string> = new Set(['1.3.6.1.5.5.7.3.1', '2.5.29.37.0'])
const FULL_CHAIN = 'install the full chain, such as fullchain.pem'

export type Chain = Certificates['certificates']

/** Returns why clients would reject a chain that replaces the `installed` ones, if they would. */
export function findChainDefect(
  chain: Chain,
  installed: readonly Chain[],
  now: Date,
): string | undefined {
  const [leaf] = chain
  // Node leaves this undefined for a certificate that permits every usage.
  const usages: readonly string[] | undefined = leaf.keyUsage
  if (usages !== undefined && !usages.some((usage) => SERVER_USAGES.has(usage)))
    return 'the certificate is not for servers: its extended key usage lacks serverAuth'
  if (findIssuers(leaf, chain).some((issuer) => isValid(issuer, now))) return undefined
  const [outdated] = findIntermediates(leaf, chain)
  if (outdated !== undefined) return `${describeValidity(outdated)}: get its current version`
  const [lost] = findIntermediates(leaf, installed.flat())
  return lost && `${describeLoss(lost)}: ${FULL_CHAIN}`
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
  }
  const expectsIssuer = rest.length > 0 || installed.some(({ length }) => length > 1)
  if (expectsIssuer && !isSelfSigned(leaf) && findIssuers(leaf, chain).length === 0)
    yield `the file lacks ${issuerName}; unless that issuer is a root, ${FULL_CHAIN}`
  // CAs drop or outlive the cross-signed top of a chain once clients trust the newer root.
  for (const certificate of rest.filter((each) => !isSelfSigned(each))) {
    if (!isValid(certificate, now)) yield describeValidity(certificate)
    const [lost] = findIntermediates(certificate, installed.flat())
    if (lost && findIssuers(certificate, chain).length === 0) yield describeLoss(lost)
  }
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
