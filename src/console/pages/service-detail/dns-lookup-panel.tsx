import { useEffect, useRef, useState } from 'preact/hooks'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import type { ServiceResponse } from '../../../api/services.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { Select } from '../../components/select.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { spareTexts } from '../dns/spare-texts.ts'
import { AnswerStatus, answerStateOf } from './answer-status.tsx'
import { sideTexts } from './texts.tsx'

const TYPES = ['A', 'AAAA', 'SRV'] as const

/** Shows the DNS answer that a client would get for the service now. */
export function DnsLookupPanel({ service }: { service: ServiceResponse }) {
  const texts = sideTexts()
  const [type, setType] = useState<string>('A')
  const { dns, instances } = service
  const query = useQuery('GET /dns/explain', { name: dns, type, limit: 0 }, 'once')
  // The answer follows from the service, so reload them together.
  const lastInstances = useRef(instances)
  useEffect(() => {
    if (lastInstances.current === instances) return
    lastInstances.current = instances
    query.refetch()
  }, [instances])
  return (
    <Panel title={texts.lookup} link={[texts.explain, linkTo(['dns'], { name: dns, type })]}>
      <div class="inset actions">
        <Select label={texts.type} variant="small" all={TYPES} value={type} onSelect={setType} />
        <Button variant="small" text={texts.queryAgain} onClick={query.refetch} />
      </div>
      <QueryResult query={query}>
        {(explanation) => <LookupResult {...{ dns, type, explanation }} />}
      </QueryResult>
    </Panel>
  )
}

function LookupResult(props: { dns: string; type: string; explanation: DnsExplainResponse }) {
  const { dns, type, explanation } = props
  const { rcode, answer, decided } = explanation
  const texts = sideTexts()
  const state = answerStateOf(explanation)
  const isFault = state !== 'served' && state !== 'noRecords'
  return (
    <>
      <pre class="screen" tabIndex={0}>
        <i>{dns}</i> {type}
        {answer.length === 0 && (
          <>
            {'\n'}
            <i>{rcode === 'NOERROR' ? texts.noRecords : rcode}</i>
          </>
        )}
        {answer.map(({ data, ttl }) => (
          <>
            {'\n'}
            <em>{data}</em> <i>{texts.ttl(ttl)}</i>
          </>
        ))}
      </pre>
      {isFault && (
        <p class="inset">
          <AnswerStatus explanation={explanation} />
        </p>
      )}
      {!isFault && decided?.because !== undefined && (
        <p class="inset quiet">
          {texts.selectionReasons[decided.because]}{' '}
          {decided.spare !== undefined && `${spareTexts()[decided.spare]} `}
          {decided.because !== 'cname' && decided.candidates > answer.length && (
            <>
              {texts.all} <Copyable text={`_all.${dns}`} isShown />
            </>
          )}
        </p>
      )}
    </>
  )
}
