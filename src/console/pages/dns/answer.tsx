import { readableText } from '../records/readable-text.ts'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import { me } from '../../api/me.ts'
import { digCommand } from '../../components/cli-command.ts'
import { Copyable } from '../../components/copyable.tsx'
import { explanationSteps, withoutDot } from './explanation-steps.tsx'
import { dnsTexts } from './texts.tsx'
import { formatAddress } from '../../../kernel/address.ts'

/**
 * Shows the records of a DNS answer, followed by a step-by-step explanation of how the server chose
 * them.
 */
export function DnsAnswerPanel({ explanation }: { explanation: DnsExplainResponse }) {
  const texts = dnsTexts()
  const { name, type, rcode, answer } = explanation
  const { address = '127.0.0.1', port = 53 } = me.value?.dns ?? {}
  const bareName = withoutDot(name)
  const server = formatAddress(address, port)
  return (
    <section class="panel" aria-label={texts.answer}>
      <header>
        <h2>{texts.answer}</h2>
        <span class="end">{texts.from(rcode, server)}</span>
      </header>
      <pre class="screen wrapped">
        {answer.length === 0 && <i>{describeEmptyAnswer(explanation)}</i>}
        {answer.map((record, i) => (
          <>
            {i > 0 && '\n'}
            <i>{withoutDot(record.name)}</i>
            {`   ${record.ttl}   ${record.type}   `}
            <em>{record.type === 'TXT' ? readableText(record.data) : record.data}</em>
          </>
        ))}
      </pre>
      <ol class="steps">
        {explanationSteps(explanation).map(({ title, detail }) => (
          <li key={title}>
            <b>{title}</b>
            {detail}
          </li>
        ))}
      </ol>
      <p class="foot">
        <Copyable text={digCommand(bareName, type)} isShown />
      </p>
    </section>
  )
}

function describeEmptyAnswer({ name, type, rcode, hidden }: DnsExplainResponse): string {
  const texts = dnsTexts()
  if (hidden !== undefined) return texts.hidden
  if (rcode === 'NOERROR') return texts.noRecords(withoutDot(name), type)
  return rcode === 'NXDOMAIN' ? texts.noSuchName(withoutDot(name)) : texts.noAnswer(rcode)
}
