import type { DnsExplainResponse, ExplainedInstance } from '../../../api/dns.ts'
import { Panel } from '../../components/panel.tsx'
import { denialTexts } from '../../components/denial-texts.ts'
import { StatusBadge } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { withCheckError } from '../../components/check-error-texts.ts'
import { isPhone } from '../../foundation/is-mobile.ts'
import { instanceNoteTexts } from '../service-detail/note-texts.tsx'
import { answerReasonTexts, noCnameTexts } from './reason-texts.ts'
import { dnsTexts } from './texts.tsx'
import { formatAddress } from '../../../kernel/address.ts'

/** Lists each instance of the service, whether it is in the DNS answer, and why. */
export function InstanceReasons({ explanation }: { explanation: DnsExplainResponse }) {
  const texts = dnsTexts()
  const { in: answered, out, instances } = explanation
  const rows = instances.toSorted((a, b) => rankOf(a) - rankOf(b))
  return (
    <Panel title={texts.instanceSelection} end={texts.returnedCounts(answered, out)}>
      <DataTable
        caption={texts.instanceSelection}
        heads={[texts.instance, texts.inAnswer, [texts.reason, 'narrow']]}
      >
        {rows.map((instance) => (
          <Row key={`${instance.host} ${instance.port} ${instance.cluster}`} {...instance} />
        ))}
      </DataTable>
      {answered + out > rows.length && (
        <p class="foot">{texts.onlyFirst(rows.length, answered + out)}</p>
      )}
    </Panel>
  )
}

/** The maximum length of an IPv4 address with port, which fits on one line on a phone. */
const NOWRAP_LENGTH_MAX = 21

const STATUS_BY_RANK = [
  ['well', 'yes'],
  ['off', 'notThisTime'],
  ['bad', 'no'],
] as const

/**
 * Returns an instance's sort rank: 0 if it is in this DNS answer, 1 if it is eligible but was not
 * chosen or did not fit, and 2 if it is not eligible.
 */
function rankOf({ in: isIn, reason }: ExplainedInstance): 0 | 1 | 2 {
  if (isIn) return 0
  return reason === 'not_chosen' || reason === 'no_room' ? 1 : 2
}

function describeReason(instance: ExplainedInstance): string {
  const { reason, refused, error, noCname, isLeftUnhealthy } = instance
  if (reason === 'check_failed' && isLeftUnhealthy) return instanceNoteTexts().leftUnhealthy
  if (noCname !== undefined) return noCnameTexts()[noCname]
  const text = withCheckError(answerReasonTexts()[reason], error, instance.waitedMs)
  if (refused === undefined) return text
  const denial = denialTexts().heartbeats(refused)
  return reason === 'silent' ? denial : `${text}; ${denial}`
}

function Row(instance: ExplainedInstance) {
  const { host, port } = instance
  const address = formatAddress(host, port)
  const [icon, textKey] = STATUS_BY_RANK[rankOf(instance)]
  return (
    <tr>
      <td class={`mono${address.length <= NOWRAP_LENGTH_MAX ? ' nowrap' : ''}`}>{address}</td>
      <td>
        <StatusBadge icon={icon} text={dnsTexts()[textKey]} />
        {/* On phones the reason has no column of its own. */}
        {isPhone.value && <div class="quiet">{describeReason(instance)}</div>}
      </td>
      <td class="narrow quiet">{describeReason(instance)}</td>
    </tr>
  )
}
