import { PORT } from '../value-types.ts'
import type { HostFacts, DefineSetting } from '../define-setting.ts'
import type { MemoryDefaults } from '../memory-defaults.ts'
import { describeDnsAbuse } from './dns/rrl.ts'
import { describeDnsAnswers } from './dns/answers.ts'
import { describeDnsForward } from './dns/forward.ts'
import { describeDnsLocality } from './dns/locality.ts'
import { describeDnsTls } from './dns/tls.ts'
import { describeDnsTransfer } from './dns/transfer.ts'
import { describeDnsTransport } from './dns/transport.ts'
import { describeDnsCallers } from './dns/callers.ts'

export function describeDns(
  define: DefineSetting,
  host: HostFacts,
  name: string,
  memory: MemoryDefaults,
) {
  const port = define('dns.port', PORT, 5300, {
    doc: 'Port for DNS over UDP and TCP. 0: any free port.',
  })
  return {
    ...describeDnsAnswers(define, name),
    ...describeDnsCallers(define),
    ...describeDnsTransport(define, host, port, memory),
    ...describeDnsTransfer(define),
    ...describeDnsForward(define, memory),
    ...describeDnsAbuse(define),
    ...describeDnsTls(define),
    ...describeDnsLocality(define),
  }
}
