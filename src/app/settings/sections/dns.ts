import { PORT } from '../value-types.ts'
import type { HostFacts, DefineSetting } from '../define-setting.ts'
import type { MemoryDefaults } from '../memory-defaults.ts'
import { describeDnsAbuse, type DnsAbuseSettings } from './dns/rrl.ts'
import { describeDnsAnswers, type DnsAnswerSettings } from './dns/answers.ts'
import { describeDnsForward, type DnsForwardSettings } from './dns/forward.ts'
import { describeDnsLocality, type DnsLocalitySettings } from './dns/locality.ts'
import { describeDnsTls, type DnsTlsSettings } from './dns/tls.ts'
import { describeDnsTransfer, type DnsTransferSettings } from './dns/transfer.ts'
import { describeDnsTransport, type DnsTransportSettings } from './dns/transport.ts'

export type DnsSettings = DnsAnswerSettings &
  DnsTransportSettings &
  DnsTransferSettings &
  DnsAbuseSettings &
  DnsTlsSettings &
  DnsLocalitySettings &
  DnsForwardSettings

export function describeDns(
  define: DefineSetting,
  host: HostFacts,
  name: string,
  memory: MemoryDefaults,
): DnsSettings {
  const port = define('dns.port', PORT, 5300, {
    doc: 'Port for DNS over UDP and TCP. 0: any free port.',
  })
  return {
    ...describeDnsAnswers(define, name),
    ...describeDnsTransport(define, host, port, memory),
    ...describeDnsTransfer(define),
    ...describeDnsForward(define, memory),
    ...describeDnsAbuse(define),
    ...describeDnsTls(define),
    ...describeDnsLocality(define),
  }
}
